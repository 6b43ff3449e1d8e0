using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Simulation;
using AspireElection.Timing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.Migrations;

/// <summary>
/// Tests how steps with a version are recognized across builds. A build is written as its steps, such as
/// <c>a1 B2</c>: the letter is the change, in upper case if the step has a name, and the rest is the version.
/// </summary>
public sealed class VersionedStepTests : SimulatedHostTests
{
    private const string StepsKey = "jobs/migrations/steps";

    private readonly Journal _journal = new();
    private string? _failing;

    [Theory]
    [InlineData("A1 B2 > B2", "a1 b2")]
    [InlineData("A1 > B1 A1", "a1 b1")]
    [InlineData("A1 > B1", "a1 b1")]
    [InlineData("A1 B2 > A2 B3 > A1 B2", "a1 b2 a2 b3")]
    [InlineData("A1 A2 > A2 A3", "a1 a2 a3")]
    [InlineData("a1 > a2 > a1", "a1 a2")]
    [InlineData("a1 > A1 B2 > a1", "a1 b2")]
    [InlineData("a1 > A2 > B1 A2", "a1 a2 b1")]
    [InlineData("a1 > a2 > A2 B1", "a1 a2 b1")]
    [InlineData("a1 b2 > a1 b2 > A1 B2 > C2 B2 > a1 b2", "a1 b2 c2")]
    public void Each_step_runs_once_when_its_neighbors_change(string builds, string expected) => Run(async () =>
    {
        foreach (var build in builds.Split(" > "))
            await DeployAsync(build);

        Assert.Equal(expected.Split(' '), _journal.Lines);
    });

    [Theory]
    [InlineData("a1 b2", "b2", "It is unclear whether the migration step of System.IServiceProvider with version '2'")]
    [InlineData("a1 b2", "A2 B3", "It is unclear whether the migration step 'a' with version '2' has run")]
    [InlineData("a1", "B1 A1", "It is unclear whether the migration step 'a' with version '1' has run")]
    [InlineData("A1 B2", "b2", "keep any name that it had")]
    [InlineData("a1", "b1 a2", "have changed, and have no names")]
    public void No_step_runs_if_a_record_may_belong_to_another_step(string first, string second, string error) =>
        Run(async () =>
        {
            await DeployAsync(first);
            var applied = _journal.Lines.ToList();

            await using (var refused = Create(second))
            {
                var waiting = refused.WaitForAsync();
                await refused.UntilLoggedAsync(error);
                Assert.False(waiting.IsCompleted);
            }

            await DeployAsync(first);
            Assert.Equal(applied, _journal.Lines);
        });

    [Theory]
    [InlineData("a1 b1", "not all have a name")]
    [InlineData("A1 b2", "not all have a name")]
    [InlineData("A1 A1", "'a' with version '1' was added twice")]
    public void The_host_does_not_start_if_two_steps_cannot_be_distinguished(string build, string expected) =>
        Run(async () =>
        {
            await using var replica = Create(build);

            var error = await Assert.ThrowsAsync<InvalidOperationException>(replica.StartAsync);

            Assert.Contains(expected, error.Message, StringComparison.Ordinal);
        });

    [Fact]
    public void Records_by_position_carry_over_to_named_steps_and_are_continued() => Run(async () =>
    {
        await using (var old = new Candidate("shop.migrations", Store, new(), logger: null, World.Runtime))
        {
            await old.UntilLeadingAsync();
            await Store.WriteAsync(old.Leadership!.Term, StepsKey, JobRecord.ToJson([Id(0, 1), Id(1, 1)]), default);
        }

        await DeployAsync("A1 B1 C2");

        Assert.Equal(["c2"], _journal.Lines);
        var entries = await Store.ReadAsync("shop.migrations", StepsKey, default);
        Assert.Equal([Id(0, 1), Id(1, 1), Id(2, 2)], JobRecord.ParseVersions(entries[StepsKey]));

        static string Id(int position, int version) => $"System.IServiceProvider#{position}:{version}";
    });

    [Theory]
    [InlineData("a1 b2")]
    [InlineData("A1 B2")]
    public void Another_replica_continues_after_the_last_step_that_has_succeeded(string build) => Run(async () =>
    {
        _failing = "b2";
        await using (var first = Create(build))
        {
            _ = first.WaitForAsync();
            await first.UntilLoggedAsync("will be retried");
        }

        _failing = null;
        await DeployAsync(build);

        Assert.Equal(["a1", "b2"], _journal.Lines);
    });

    [Fact]
    public void A_build_with_many_steps_repeats_none() => Run(async () =>
    {
        var build = string.Join(' ', Enumerable.Range(1, 120).Select(version => $"A{version}"));

        await DeployAsync(build);
        await DeployAsync($"B1 {build}");
        await DeployAsync("B1");

        Assert.Equal(121, _journal.Lines.Count);
    });

    [Theory]
    [InlineData(null)]
    [InlineData("cents")]
    public void Run_again_repeats_only_the_steps_without_a_version(string? name) => Run(async () =>
    {
        await using var replica = new Replica("node", Store, election => election
            .AddStep(() => Apply("converted"), "1", name)
            .AddStep(() => Apply("seeded")));
        await replica.WaitForAsync();

        await replica.Node.RunJobAsync("migrations");
        await replica.WaitForAsync();

        Assert.Equal(["converted", "seeded", "seeded"], _journal.Lines);
    });

    [Fact]
    public void Run_again_does_not_settle_to_which_step_a_record_belongs() => Run(async () =>
    {
        await DeployAsync("a1");
        await using var refused = Create("B1 A1");
        _ = refused.WaitForAsync();
        await refused.UntilLoggedAsync("It is unclear");

        await refused.Node.RunJobAsync("migrations");
        await World.DelayAsync(TimeSpan.FromSeconds(20));

        Assert.Equal(["a1"], _journal.Lines);
    });

    [Theory]
    [InlineData("a1", "a2")]
    [InlineData("A1", "A2")]
    public void A_step_that_returns_after_its_lease_was_lost_is_refused_until_its_version_changes(
        string build, string next) => Run(async () =>
    {
        var store = new InterceptedStore(Store);
        await using (var first = new Replica(
            "first", store, Add, options => options.LeaseDuration = Replica.DefaultLeaseDuration))
        {
            _ = first.WaitForAsync();
            await first.UntilLoggedAsync("remove the step. Otherwise, change its version");
            await first.Node.RunJobAsync("migrations");
            await World.DelayAsync(TimeSpan.FromSeconds(5));
        }

        await using (var named = Create("A1"))
        {
            _ = named.WaitForAsync();
            await named.UntilLoggedAsync("may or may not have finished");
        }

        await DeployAsync(next);
        Assert.Equal(["a1", "a2"], _journal.Lines);

        void Add(ElectionBuilder election) => _ = build == "A1"
            ? election.AddMigrations<IServiceProvider>(OutlastLeaseAsync, "1", "a")
            : election.AddMigrations<IServiceProvider>(OutlastLeaseAsync, "1");

        async Task OutlastLeaseAsync(IServiceProvider services, CancellationToken cancellationToken)
        {
            Apply("a1");
            store.Failure = new StoreUnavailableException("It restarts.");
            await World.Clock.PauseAsync(Timeout.InfiniteTimeSpan, cancellationToken);
            store.Failure = null;
        }
    });

    [Theory]
    [InlineData("1", null, true)]
    [InlineData("2", null, false)]
    [InlineData("1", "other", false)]
    public void A_step_without_a_name_is_refused_if_its_version_has_succeeded_for_a_type_that_is_gone(
        string version, string? name, bool isRefused) => Run(async () =>
    {
        await using (var old = new Replica("old", Store, election => election.AddMigrations<IHostEnvironment>(
            (_, _) => Task.CompletedTask, "1")))
            await old.WaitForAsync();

        await using var moved = new Replica(
            "new", Store, election => election.AddStep(() => { }).AddStep(() => Apply("moved"), version, name));
        var waiting = moved.WaitForAsync();
        await (isRefused ? moved.UntilLoggedAsync($"has succeeded for {typeof(IHostEnvironment)}") : waiting);

        Assert.Equal(isRefused ? 0 : 1, _journal.Count("moved"));
    });

    [Theory]
    [InlineData("a1", "A1 C2")]
    [InlineData("A1 B1", "C2 B1 A1")]
    public void A_leader_records_its_steps_again_after_the_store_has_lost_its_data(string build, string next) =>
        Run(async () =>
        {
            await DeployAsync(build);
            await using var survivor = await Create(build).LeadAsync();
            await World.DelayAsync(TimeSpan.FromSeconds(1));
            var term = survivor.Node.Leadership!.Token;

            await LoseRecordsAsync(survivor);
            await survivor.Node.ResignAsync();
            await Poll.UntilAsync(() => survivor.Node.Leadership?.Token > term, "the survivor leads again");
            await World.DelayAsync(TimeSpan.FromSeconds(1));
            await using var successor = Create(next);
            await successor.WaitForAsync();

            Assert.Equal([.. build.ToLowerInvariant().Split(' '), "c2"], _journal.Lines);
        });

    [Fact]
    public void A_follower_that_has_seen_the_steps_succeed_does_not_repeat_them_after_the_store_has_lost_its_data() =>
        Run(async () =>
        {
            await using var leader = await Create("A1 B1").LeadAsync();
            await leader.WaitForAsync();
            await using var follower = await Create("A1 B1", waits: false).StartAsync();
            await World.DelayAsync(TimeSpan.FromSeconds(1));

            await LoseRecordsAsync(leader);
            await leader.Host.StopAsync();
            await follower.WaitForAsync();

            Assert.Equal(["a1", "b1"], _journal.Lines);
        });

    [Theory]
    [InlineData(20, false, "began finished")]
    [InlineData(20, true, "began finished")]
    [InlineData(40, true, "began canceled began finished")]
    public void A_planned_stop_lets_a_step_finish_until_its_time_is_nearly_over(
        int seconds, bool observesToken, string expected) => Run(async () =>
    {
        await using (var first = CreateSlow())
        {
            var start = first.StartAsync();
            await _journal.UntilAsync("began");
            first.Host.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
            var stoppedAt = World.Clock.GetTimestamp();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => start);
            Assert.InRange(World.Clock.GetElapsedTime(stoppedAt).TotalSeconds, 19, 29);
        }

        await using var second = await CreateSlow().StartAsync();

        Assert.Equal(expected.Split(' '), _journal.Lines);

        Replica CreateSlow() => new(
            "node",
            Store,
            election => election.AddMigrations<IServiceProvider>(ConvertAsync, "1"),
            options => options.DrainLimit = new ElectionOptions().DrainLimit);

        async Task ConvertAsync(IServiceProvider services, CancellationToken cancellationToken)
        {
            var token = observesToken ? cancellationToken : CancellationToken.None;
            _journal.Write("began");
            await World.Clock.PauseAsync(TimeSpan.FromSeconds(seconds), token);
            _journal.Write(token.IsCancellationRequested ? "canceled" : "finished");
        }
    });

    private async Task DeployAsync(string build)
    {
        await using var replica = Create(build);
        await replica.WaitForAsync();
    }

    private Replica Create(string build, bool waits = true) => new(
        $"node-{Guid.NewGuid():N}",
        Store,
        election =>
        {
            foreach (var step in build.Split(' '))
            {
                var change = step.ToLowerInvariant();
                election.AddStep(() => Apply(change), version: step[1..], char.IsUpper(step[0]) ? change[..1] : null);
            }
        },
        options => options.WaitForMigrations = waits);

    private void Apply(string change)
    {
        if (change == _failing)
            throw new InvalidOperationException("A column has nulls.");

        _journal.Write(change);
    }

    private async Task LoseRecordsAsync(Replica leader)
    {
        await using var migrator = new Candidate("shop.migrations", Store, new(), logger: null, World.Runtime);
        await migrator.UntilLeadingAsync();
        foreach (var term in new[] { leader.Node.Leadership!.Term, migrator.Leadership!.Term })
        {
            foreach (var key in (await Store.ReadAsync(term.Election, "", default)).Keys.ToList())
                await Store.DeleteAsync(term, key, default);
        }
    }
}
