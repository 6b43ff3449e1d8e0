using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Migrations;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Simulation;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Tests.Migrations;

/// <summary>Tests database migrations while several builds of an application run side by side.</summary>
public sealed class MigrationLeaseTests : SimulatedHostTests
{
    private readonly Journal _journal = new();
    private bool _isBroken = true;

    [Fact]
    public void A_replica_whose_migration_fails_does_not_preempt_the_leader_even_with_a_higher_priority() =>
        Run(async () =>
        {
            await using var old = await HealthyLeaderAsync();
            var term = old.Node.Leadership!;
            await using var next = CreateReplica("next", Breakable, options => options.Priority = 5);

            var waiting = next.WaitForAsync();
            await next.UntilLoggedAsync("the last attempt failed and will be retried: A column has nulls.");
            await World.DelayAsync(HostMigrations.HeadStart + TimeSpan.FromSeconds(1));

            Assert.Equal((Role.Observer, 5), (next.Node.Role, next.Node.Priority));
            Assert.Equal(
                Role.Observer,
                (await Store.ListAsync(Replica.Election, default)).Single(member => member.Id == next.Node.Id).Role);
            Assert.Contains((await old.StateAsync())!.LastRuns, run =>
                run is { Node: "next", Error: "A column has nulls." });
            _isBroken = false;
            await waiting;
            Assert.True(term.IsTrusted);
            Assert.Equal(
                ("done", "v2"), await old.StateAsync() is { } state ? (state.State, state.DoneVersion) : default);
        });

    [Fact]
    public void A_slow_migration_delays_no_failover_and_stopping_its_node_cancels_it_and_releases_its_lease() =>
        Run(async () =>
        {
            await using var old = await HealthyLeaderAsync();
            await using var standby = await CreateReplica("standby", Healthy).StartAsync();
            await using var next = CreateReplica("next", election =>
                election.AddMigrations<IServiceProvider>((_, stopping) =>
                {
                    _journal.Write("slow");
                    return Task.Delay(Timeout.Infinite, stopping);
                }));
            var waiting = next.WaitForAsync();
            await _journal.UntilAsync("slow");

            await old.Host.StopAsync();
            await _journal.UntilAsync("standby works");
            await next.Node.StopAsync();

            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
            await using var fixedBuild = CreateReplica("fixed", election => election.AddStep(() => { }));
            await fixedBuild.WaitForAsync();
        });

    [Fact]
    public void A_migration_step_without_a_version_runs_once_on_every_application_start() => Run(async () =>
    {
        for (var start = 1; start <= 2; start++)
        {
            await using var replica =
                CreateReplica("one", election => election.AddStep(() => _journal.Write("migrate")));
            await replica.WaitForAsync();
            await replica.WaitForAsync();
            Assert.Equal(start, _journal.Count("migrate"));
        }
    });

    [Fact]
    public void Replicas_that_start_together_share_a_single_migration_run() => Run(async () =>
    {
        await using var blocker = new Candidate(
            "shop.migrations",
            Store,
            new ElectionOptions { NodeId = "blocker", LeaseDuration = TimeSpan.FromMinutes(5) },
            logger: null,
            World.Runtime);
        await blocker.UntilLeadingAsync();
        var replicas = Enumerable.Range(1, 10)
            .Select(i => CreateReplica($"n{i}", election => election.AddStep(() => _journal.Write("migrate"))))
            .ToList();
        var waits = replicas.ConvertAll(replica => replica.WaitForAsync());
        await Task.WhenAll(replicas.Select(replica => replica.UntilLoggedAsync("blocker holds the migration lease")));

        await blocker.StopAsync();
        await Task.WhenAll(waits);

        Assert.Equal(1, _journal.Count("migrate"));
        await Task.WhenAll(replicas.Select(replica => replica.DisposeAsync().AsTask()));
    });

    [Fact]
    public void Migration_steps_run_in_order_and_a_versioned_step_that_succeeded_is_never_repeated() => Run(async () =>
    {
        await using var replica = CreateReplica("one", election => election
            .AddStep(() => _journal.Write("users"), "1", "users")
            .AddStep(() => _journal.Write("shop"))
            .AddStep(
                () =>
                {
                    _journal.Write("data");
                    if (_journal.Count("data") == 1)
                        throw new TimeoutException();
                },
                "1",
                "data"));

        await replica.WaitForAsync();

        Assert.Equal(["users", "shop", "data", "shop", "data"], _journal.Lines);
    });

    [Fact]
    public void A_migration_version_that_an_earlier_library_release_recorded_as_done_is_skipped() => Run(async () =>
    {
        var done = new JobState { Job = "migrations", Schedule = "once", State = "done", DoneVersion = "v1", Runs = 1 };
        await Store.WriteAsync(
            new Term(Replica.Election, new CandidateId("old", "gone"), 1), "jobs/migrations", done.ToJson(), default);
        await using var replica = CreateReplica("one", Healthy);

        await replica.WaitForAsync();

        Assert.Empty(_journal.Lines);
    });

    [Fact]
    public void A_leader_migrates_before_its_work_unprompted_and_mirrors_the_success_to_the_main_ledger() =>
        Run(async () =>
        {
            await using var replica = await CreateReplica("one", Healthy, options =>
                options.WhileLeading.Add(_ => Task.Run(() => _journal.Write("function"))))
                .StartAsync();

            await Task.WhenAll(_journal.UntilAsync("one works"), _journal.UntilAsync("function"));

            Assert.Equal("v1", _journal.Lines[0]);
            await Poll.UntilAsync(
                async () =>
                    RecordReader.Read(
                        await Store.ReadAsync(Replica.Election, JobState.KeyPrefix, default),
                        "migrations").State?.DoneVersion == "v1",
                "the main ledger has the success");
        });

    [Fact]
    public void A_leader_whose_first_migration_fails_resigns_for_a_build_whose_migrations_have_succeeded() =>
        Run(async () =>
        {
            await (await HealthyLeaderAsync()).DisposeAsync();
            await using var next = await CreateReplica("next", Breakable, options =>
                options.LeaseDuration = Replica.DefaultLeaseDuration)
                .LeadAsync();
            await using var old = await CreateReplica("survivor", Healthy).StartAsync();

            await _journal.UntilAsync("survivor works");

            await next.UntilLoggedAsync("resigns so that another node can lead, because its migrations failed");
            Assert.DoesNotContain("next works", _journal.Lines);
        });

    [Fact]
    public void A_leader_whose_migrations_fail_resigns_after_30_seconds_if_the_store_has_no_success() =>
        Run(async () =>
        {
            await using var next = await CreateReplica("next", Breakable, options =>
                options.LeaseDuration = Replica.DefaultLeaseDuration)
                .LeadAsync();
            await using var old = await CreateReplica("survivor", Healthy, options =>
                options.LeaseDuration = Replica.DefaultLeaseDuration)
                .StartAsync();

            await World.DelayAsync(TimeSpan.FromSeconds(29));
            Assert.True(next.Node.IsLeader);

            await _journal.UntilAsync("survivor works");
        });

    [Fact]
    public void A_start_with_nothing_pending_reloads_the_types_once() => Run(async () =>
    {
        var reloads = 0;
        await using (var first = CreateReplica("first", AddMigrations))
            await first.WaitForAsync();

        reloads = 0;
        await using var second = CreateReplica("second", AddMigrations);
        await second.WaitForAsync();

        Assert.Equal(1, reloads);

        void AddMigrations(ElectionBuilder election) =>
            election.Services.AddKeyedSingleton<ILeaderJob>(Replica.Election, (services, _) =>
            {
                var scopes = services.GetRequiredService<IServiceScopeFactory>();
                var step = new ServiceMigrationStep<IServiceProvider>(scopes, (_, _) => Task.CompletedTask, "v1");
                return new MigrationJob([step], clients: [_ => Task.FromResult(++reloads)], findCaches: () => []);
            });
    });

    [Fact]
    public void A_leader_whose_migrations_succeeded_earlier_runs_its_jobs_while_the_database_is_unavailable() =>
        Run(async () =>
        {
            await using (var first = CreateReplica("first", election => election.AddStep(() => { })))
                await first.WaitForAsync();

            await using var second = await CreateReplica("second", election =>
                election.AddStep(() => throw new TimeoutException()))
                .StartAsync();

            await _journal.UntilAsync("second works");
        });

    [Fact]
    public void A_replica_whose_migrations_succeeded_earlier_leads_after_its_wait_for_them_was_canceled() =>
        Run(async () =>
        {
            await using (var first = CreateReplica("first", election => election.AddStep(() => { })))
                await first.WaitForAsync();
            await using var second =
                CreateReplica("second", election => election.AddStep(() => throw new TimeoutException()));

            await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
                second.Node.WaitForJobAsync("migrations", new CancellationToken(true)));
            await second.StartAsync();

            await _journal.UntilAsync("second works");
        });

    [Fact]
    public void If_an_outage_loses_a_migrations_result_work_starts_and_the_job_shows_as_running_until_the_next_run() =>
        Run(async () =>
        {
            var store = new InterceptedStore(Store);
            await using var replica = new Replica(
                "one",
                store,
                election => election
                    .AddJob("work", JobSchedule.Every(TimeSpan.FromHours(1)), () => _journal.Write("works"))
                    .AddStep(() => store.Failure = _isBroken ? new StoreUnavailableException("It restarts.") : null),
                options => options.LeaseDuration = Replica.DefaultLeaseDuration);
            await replica.WaitForAsync();
            _isBroken = false;
            store.Failure = null;

            await replica.StartAsync();
            await _journal.UntilAsync("works");
            await World.DelayAsync(TimeSpan.FromMinutes(1));
            Assert.Equal("running", (await replica.StateAsync())!.State);

            await replica.Node.RunJobAsync("migrations");
            await replica.WaitForAsync();
            Assert.Equal("done", (await replica.StateAsync())!.State);
        });

    [Fact]
    public void CampaignAsync_returns_only_after_the_migrations() => Run(async () =>
    {
        await using var replica = CreateReplica("one", Breakable);
        var campaign = replica.Node.CampaignAsync();
        await replica.UntilLoggedAsync("will be retried");
        Assert.False(campaign.IsCompleted);

        _isBroken = false;

        await (await campaign.WaitAsync(TimeSpan.FromMinutes(1), Poll.Clock)).DisposeAsync();
    });

    [Fact]
    public void A_new_migration_step_does_not_inherit_an_old_version_of_another_step() => Run(async () =>
    {
        var term = new Term(Replica.Election, new CandidateId("old", "gone"), 1);
        await Store.WriteAsync(
            term,
            "jobs/migrations",
            new JobState { Job = "migrations", Schedule = "once", State = "done", DoneVersion = "2" }.ToJson(),
            default);
        await Store.WriteAsync(term, "jobs/migrations/versions", JobRecord.ToJson(["1", "2"]), default);
        await using var replica = CreateReplica("one", election => election
            .AddStep(() => _journal.Write("shop"), "2", "shop")
            .AddStep(() => _journal.Write("users"), "1", "users"));

        await replica.WaitForAsync();

        Assert.Equal(["users"], _journal.Lines);
    });

    [Fact]
    public void An_observer_logs_why_it_waits_for_migrations_and_never_runs_them() => Run(async () =>
    {
        await using var observer = CreateReplica("observer", Healthy, options => options.Observer = true);
        var waiting = observer.WaitForAsync();
        await observer.UntilLoggedAsync("this node is an observer and never migrates");
        Assert.Empty(_journal.Lines);

        await using var leader = await HealthyLeaderAsync();

        await waiting;
    });

    [Fact]
    public void TestElection_grants_the_migration_lease_automatically_and_can_run_the_migrations_again() =>
        Run(async () =>
        {
            await using var test = CreateTestElection();
            await using var replica = new Replica("one", test, Healthy);
            await replica.WaitForAsync();
            await test.LeadAsync(replica.Node);

            var state = await test.RunJobAsync(replica.Node, "migrations");

            Assert.Equal(("done", 2L, 1), (state.State, state.Runs, _journal.Count("v1")));
        });

    [Fact]
    public void An_application_election_named_like_the_migration_election_does_not_block_the_migrations() =>
        Run(async () =>
        {
            await using var replica = await CreateReplica("one", election =>
            {
                Healthy(election);
                election.Services.AddElection("shop.migrations", options => options.WarmUp = false).UseStore(Store);
            }).StartAsync();
            await replica.Host.GetElection("shop.migrations").UntilLeadingAsync();

            await replica.WaitForAsync();
        });

    [Fact]
    public void A_migration_election_name_that_would_be_too_long_is_shortened_to_a_valid_and_distinct_name()
    {
        var (one, other) =
            (MigrationLease.NameOf(new string('a', 128)), MigrationLease.NameOf(new string('a', 127)));

        Assert.Equal(new string('a', 100) + "-6836cf13bac400e9.migrations", one);
        Assert.NotEqual(one, other);
        Assert.True(ElectionOptionsValidator.IsName(one));
    }

    private void Healthy(ElectionBuilder election) => election.AddStep(() => _journal.Write("v1"), "v1");

    private void Breakable(ElectionBuilder election) => election.AddStep(
        () =>
        {
            if (_isBroken)
                throw new InvalidOperationException("A column has nulls.");
        },
        "v2");

    private async Task<Replica> HealthyLeaderAsync()
    {
        var replica = await CreateReplica("old", Healthy).LeadAsync();
        await _journal.UntilAsync("old works");
        return replica;
    }

    private Replica CreateReplica(
        string node, Action<ElectionBuilder> addMigrations, Action<ElectionOptions>? configure = null) => new(
        node,
        Store,
        election =>
            addMigrations(
                election.ListenFirst().AddJob($"work-of-{node}", JobSchedule.Every(TimeSpan.FromHours(1)), () =>
                    _journal.Write($"{node} works"))),
        configure);
}
