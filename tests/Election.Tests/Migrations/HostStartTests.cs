using System.Net.Sockets;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Migrations;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Simulation;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.Migrations;

/// <summary>The start of a host that has migrations and does not wait for them itself.</summary>
public sealed partial class HostStartTests : SimulatedHostTests
{
    private static readonly TimeSpan MigrationTime = TimeSpan.FromSeconds(40);
    private static readonly TimeSpan LongTime = TimeSpan.FromMinutes(2);

    private readonly Journal _journal = new();
    private readonly Database _database = new();

    [Fact]
    public void No_hosted_service_starts_before_the_migrations_even_beside_an_old_leader() => Run(async () =>
    {
        await using var old = await new Replica("old", Store, _ => { }).LeadAsync();
        await using var next = Create("next", AddSlowStep);

        await next.StartAsync();

        Assert.Equal(["next migrated", "next listens"], _journal.Lines);
        Assert.True(old.Node.IsLeader);
    });

    [Fact]
    public void A_later_start_of_the_same_build_migrates_a_replaced_database_first() => Run(async () =>
    {
        await using var first = await Create("first", AddSchema).StartAsync();
        _database.IsMigrated = false;

        await using var second = await Create("second", AddSchema).StartAsync();

        Assert.True(_database.IsMigrated);
    });

    [Fact]
    public void An_explicit_wait_before_the_start_causes_no_second_run() => Run(async () =>
    {
        await using var replica = Create("one", AddSlowStep);

        await replica.WaitForAsync();
        await replica.LeadAsync();
        await World.DelayAsync(LongTime);

        Assert.Equal(["one migrated", "one listens"], _journal.Lines);
    });

    [Fact]
    public void A_replica_does_not_lead_until_its_other_services_have_started() => Run(async () =>
    {
        await using var replica = Create("one", election => election.AddStep(() => { }).Services
            .AddSingleton<IHostedService>(new Service(() => World.DelayAsync(LongTime))));

        var start = replica.StartAsync();
        await World.DelayAsync(LongTime / 2);
        Assert.False(replica.Node.IsLeader);

        await start;
        await World.DelayAsync(TimeSpan.FromMilliseconds(100));
        Assert.True(replica.Node.IsLeader);
    });

    [Fact]
    public void A_hosted_service_can_await_a_job_in_its_start() => Run(async () =>
    {
        await using var replica = Create("one", election => election.AddStep(() => { })
            .AddJob("seed", JobSchedule.Once("1"), () => _journal.Write("seeded"))
            .Services.AddSingleton<IHostedService>(services =>
                new Service(() => services.GetElection(Replica.Election).WaitForJobAsync("seed"))));

        await replica.StartAsync();

        Assert.Equal(["seeded", "one listens"], _journal.Lines);
    });

    [Theory]
    [InlineData(nameof(ElectionOptions.Observer))]
    [InlineData(nameof(ElectionOptions.Standby))]
    [InlineData(nameof(ElectionOptions.WaitForMigrations))]
    public void A_passive_node_or_one_that_opts_out_listens_first(string option) => Run(async () =>
    {
        await using var replica = Create("one", AddSlowStep, options =>
        {
            options.Observer = option == nameof(options.Observer);
            options.Standby = option == nameof(options.Standby);
            options.WaitForMigrations = option != nameof(options.WaitForMigrations);
        });

        await replica.StartAsync();

        Assert.Equal(["one listens"], _journal.Lines);
    });

    [Fact]
    public void A_node_that_leaves_standby_migrates_while_the_old_build_leads() => Run(async () =>
    {
        await using var old = await new Replica("old", Store, _ => { }).LeadAsync();
        await using var next = await Create("next", AddSlowStep, options => options.Standby = true).StartAsync();

        next.Node.Standby = false;

        await World.DelayAsync(MigrationTime);
        await _journal.UntilAsync("next migrated");
        Assert.True(old.Node.IsLeader);
    });

    [Fact]
    public void A_node_whose_migrations_fail_listens_when_it_enters_standby() => Run(async () =>
    {
        await using var replica = Create("one", election => election.AddStep(() => throw new IOException()));
        var start = replica.StartAsync();
        await World.DelayAsync(LongTime);
        Assert.Empty(_journal.Lines);

        replica.Node.Standby = true;

        await start;
    });

    [Fact]
    public void A_step_that_waits_for_a_hosted_service_is_reported_with_the_remedy() => Run(async () =>
    {
        await using var replica = Create("one", election =>
            election.AddMigrations<IServiceProvider>((_, stopping) => Task.Delay(Timeout.Infinite, stopping)));
        var start = replica.StartAsync();

        await replica.UntilLoggedAsync("No hosted service starts before the migrations");

        replica.Host.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => start);
        Assert.Empty(_journal.Lines);
    });

    [Fact]
    public void In_a_test_a_failing_migration_fails_the_start_after_20_seconds() => Run(async () =>
    {
        var test = CreateTestElection();
        await using var replica =
            Create("one", election => election.AddStep(() => throw new IOException("It exists.")), store: test);

        var error = await Assert.ThrowsAsync<InvalidOperationException>(replica.StartAsync);

        Assert.Contains("It exists.", error.Message, StringComparison.Ordinal);
    });

    [Fact]
    public void SQL_files_without_a_database_fail_the_start() => Run(async () =>
    {
        await using var replica = Create("one", election => election.AddSqlMigrations(_ => [new("1.sql", "SELECT")]));

        var error = await Assert.ThrowsAsync<InvalidOperationException>(replica.StartAsync);

        Assert.Contains("need an NpgsqlDataSource", error.Message, StringComparison.Ordinal);
    });

    [Theory]
    [InlineData(Outage.Store)]
    [InlineData(Outage.Database)]
    [InlineData(Outage.FrozenDatabase)]
    public void One_outage_does_not_block_the_starts_of_a_build_that_has_migrated(Outage outage) => Run(async () =>
    {
        await (await Create("first", AddSchema).StartAsync()).DisposeAsync();
        var store = Begin(outage);

        await using var second = Create("second", AddSchema, store: store);
        await second.StartAsync().WaitAsync(TimeSpan.FromSeconds(15), World.Clock);
        await using var third = Create("third", AddSchema, store: store);
        await third.StartAsync().WaitAsync(TimeSpan.FromSeconds(15), World.Clock);
    });

    [Theory]
    [InlineData(Outage.Store)]
    [InlineData(Outage.Database)]
    [InlineData(Outage.FrozenDatabase)]
    public void An_outage_blocks_the_start_of_a_build_that_has_not_migrated(Outage outage) => Run(async () =>
    {
        await using var replica = Create("one", AddSchema, store: Begin(outage));

        _ = replica.StartAsync();
        await World.DelayAsync(LongTime);

        Assert.Empty(_journal.Lines);
    });

    [Theory]
    [InlineData(Outage.Store)]
    [InlineData(Outage.Database)]
    [InlineData(Outage.FrozenDatabase)]
    public void An_outage_blocks_the_start_of_a_build_with_a_step_for_each_start(Outage outage) => Run(async () =>
    {
        await (await Create("first", Add).StartAsync()).DisposeAsync();
        await using var second = Create("second", Add, store: Begin(outage));

        _ = second.StartAsync();
        await World.DelayAsync(LongTime);

        Assert.Equal(["first listens"], _journal.Lines);

        void Add(ElectionBuilder election) => AddSchema(election.AddStep(() => { }));
    });

    [Fact]
    public void A_database_that_refuses_the_check_is_no_outage() => Run(async () =>
    {
        await (await Create("first", AddSchema).StartAsync()).DisposeAsync();
        _database.Fault = _ => throw new InvalidOperationException("The history is another tenant's.");
        await using var second = Create("second", AddSchema);

        _ = second.StartAsync();
        await World.DelayAsync(LongTime);

        Assert.Equal(["first listens"], _journal.Lines);
    });

    [Fact]
    public void A_check_that_is_blocked_by_a_run_that_began_after_it_is_no_outage() => Run(async () =>
    {
        await (await Create("first", AddSchema).StartAsync()).DisposeAsync();
        var replaced = new Database { Fault = token => Task.Delay(TimeSpan.FromSeconds(8), World.Clock, token) };
        await using var blocked = Create("blocked", AddSchema, store: Begin(Outage.FrozenDatabase));
        await using var migrating = Create("migrating", election => election.AddMigrationStep(_ => replaced));

        var start = blocked.StartAsync();
        await migrating.StartAsync().WaitAsync(LongTime, World.Clock);

        Assert.Equal(["first listens", "migrating listens"], _journal.Lines);
        await start;
    });

    [Fact]
    public void A_replica_that_started_during_an_outage_migrates_the_database_if_it_returns_empty() => Run(async () =>
    {
        await (await Create("first", AddSchema).StartAsync()).DisposeAsync();
        await using var second = await Create("second", AddSchema, store: Begin(Outage.Database)).StartAsync();
        var explicitWait = second.WaitForAsync();
        await World.DelayAsync(TimeSpan.FromSeconds(10));
        Assert.False(explicitWait.IsCompleted);

        _database.IsMigrated = false;
        _database.Fault = _ => Task.CompletedTask;

        await explicitWait;
        Assert.True(_database.IsMigrated);
    });

    public enum Outage
    {
        Store,
        Database,
        FrozenDatabase,
    }

    private InterceptedStore Begin(Outage outage)
    {
        _database.Fault = outage switch
        {
            Outage.Database => _ => throw new SocketException(),
            Outage.FrozenDatabase => token => Task.Delay(Timeout.Infinite, token),
            _ => _database.Fault,
        };
        return new(Store) { Failure = outage == Outage.Store ? new StoreUnavailableException("It is down.") : null };
    }

    private void AddSchema(ElectionBuilder election) => election.AddMigrationStep(_ => _database);

    private void AddSlowStep(ElectionBuilder election) =>
        election.AddMigrations<IServiceProvider>(async (services, stopping) =>
        {
            await Task.Delay(MigrationTime, World.Clock, stopping);
            _journal.Write($"{services.GetElection(Replica.Election).Id.NodeId} migrated");
        });

    private Replica Create(
        string node,
        Action<ElectionBuilder> add,
        Action<ElectionOptions>? configure = null,
        IElectionStore? store = null)
    {
        return new(node, store ?? Store, Add, options =>
        {
            options.LeaseDuration = Replica.DefaultLeaseDuration;
            configure?.Invoke(options);
        });

        void Add(ElectionBuilder election)
        {
            add(election);
            election.Services.AddSingleton<IHostedService>(new Service(() =>
            {
                _journal.Write($"{node} listens");
                return Task.CompletedTask;
            }));
        }
    }

    private sealed class Service(Func<Task> start) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => start();

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    /// <summary>A step whose database shows whether it is pending, as with SQL files.</summary>
    private sealed class Database : IMigrationStep
    {
        public bool IsMigrated { get; set; }

        public Func<CancellationToken, Task> Fault { get; set; } = _ => Task.CompletedTask;

        public string Name => "schema";

        public string Version => "1";

        public string? VersionedName => null;

        public string? SkipReason => null;

        public async Task<bool> IsUpToDateAsync(CancellationToken cancellationToken)
        {
            await Fault(cancellationToken);
            return IsMigrated;
        }

        public async Task RunAsync(JobContext context, CancellationToken cancellationToken)
        {
            await Fault(cancellationToken);
            IsMigrated = true;
        }
    }
}
