using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Stores.InProcess;
using AspireElection.Tests.Simulation;
using AspireElection.Timing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.Hosting;

/// <summary>
/// Every token gets a callback that blocks, like that of a driver whose server is unreachable. All callbacks can
/// start only if none waits for another.
/// </summary>
[Suite(TestSuite.Smoke)]
public sealed class BlockedCallbackTests : IAsyncDisposable
{
    private const int Partitions = 100;

    private static readonly JobSchedule Hourly = JobSchedule.Every(TimeSpan.FromHours(1));

    private readonly InterceptedStore _store = new(new InProcessStore());
    private readonly Driver _driver = new();

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    [Fact]
    public async Task A_lost_lease_cancels_every_job_service_and_store_call_while_their_callbacks_block()
    {
        await using var replica = await StartAsync(election => election
            .AddLeaderJob("mail", Hourly, (_, token) => _driver.QueryAsync(token))
            .AddLeaderJob("import", Hourly, (_, token) => _driver.QueryAsync(token))
            .AddLeaderJob("report", JobSchedule.Manual, (_, _) => Task.CompletedTask)
            .AddHostedService<QueryingService>());
        using var unblock = new Undo(_driver.Unblock);
        await Poll.UntilAsync(() => _driver.Queries == 3, "the work runs");
        _store.WriteWaitsFor = (key, token) =>
            key.StartsWith("jobs/report", StringComparison.Ordinal) ? _driver.QueryAsync(token) : Task.CompletedTask;
        Assert.True(replica.Node.TryRunJob("report"));
        await Poll.UntilAsync(() => _driver.Queries > 3, "a write is in flight");
        _store.WriteWaitsFor = null;
        var leadership = replica.Node.Leadership!;
        _ = _driver.QueryAsync(leadership.Resigning);
        _ = _driver.QueryAsync(leadership.Lost);

        leadership.End(LossReason.Expired);

        await UntilAllAreCanceledAsync();
    }

    [Fact]
    public async Task A_lost_lease_cancels_100_partitions_while_their_callbacks_block()
    {
        var terms = new Leadership[Partitions];
        await using var replica = await StartAsync(election => election.AddPartitionedJob(
            "import", JobSchedule.Every(TimeSpan.FromSeconds(1)), Partitions, (context, token) =>
            {
                terms[context.Partition!.Index] = context.Leadership;
                return _driver.QueryAsync(token);
            },
            options => options.MaxConcurrentRuns = Partitions));
        using var unblock = new Undo(_driver.Unblock);
        await Poll.UntilAsync(() => _driver.Queries == Partitions, "all partitions run");

        foreach (var term in terms)
            term.End(LossReason.Expired);

        await UntilAllAreCanceledAsync();
    }

    [Fact]
    public async Task A_shutdown_cancels_100_partitioned_services_without_blocking_the_thread_pool()
    {
        await using var replica = await StartAsync(e => e.AddPartitionedService<QueryingService>(Partitions));
        using var unblock = new Undo(_driver.Unblock);
        await Poll.UntilAsync(() => _driver.Queries == Partitions, "all partitions run");

        _ = replica.Node.StopAsync();

        await UntilAllAreCanceledAsync();
    }

    [Fact]
    public async Task A_handover_releases_the_lease_only_after_the_callbacks_that_a_finished_run_left_behind()
    {
        await using var replica = await StartAsync(election => election.AddLeaderJob("mail", Hourly, (context, token) =>
        {
            _ = _driver.QueryAsync(token);
            return Task.CompletedTask;
        }));
        using var unblock = new Undo(_driver.Unblock);
        await replica.WaitForAsync("mail");

        var stopped = replica.Node.StopAsync();

        await UntilAllAreCanceledAsync();
        Assert.False(await stopped.CompletesWithinAsync(TimeSpan.FromMilliseconds(200), Poll.Clock));
        Assert.True(replica.Node.IsLeader);
        _driver.Unblock();
        await Poll.UntilAsync(() => stopped.IsCompleted, "the node stops");
    }

    private Task<Replica> StartAsync(Action<ElectionBuilder> add) => new Replica("one", _store, election =>
    {
        election.Services.AddSingleton(_driver);
        add(election);
    }).LeadAsync();

    private async Task UntilAllAreCanceledAsync()
    {
        await Poll.UntilAsync(
            () => _driver.Cancellations == _driver.Queries,
            "all callbacks have started",
            () => $"{_driver.Cancellations} of {_driver.Queries} have");
        Assert.False(_driver.HasBlockedPool);
    }

    private sealed class Driver
    {
        private readonly TaskCompletionSource _unblocked = new();
        private int _queries;
        private int _cancellations;

        public int Queries => Volatile.Read(ref _queries);

        public int Cancellations => Volatile.Read(ref _cancellations);

        public bool HasBlockedPool { get; private set; }

        public void Unblock() => _unblocked.TrySetResult();

        public Task QueryAsync(CancellationToken token)
        {
            var query = Task.Delay(Timeout.Infinite, token);
            token.Register(Cancel);
            Interlocked.Increment(ref _queries);
            return query;
        }

        private void Cancel()
        {
            if (Thread.CurrentThread.IsThreadPoolThread)
                HasBlockedPool = true;

            Interlocked.Increment(ref _cancellations);
            _unblocked.Task.Wait(TimeSpan.FromMinutes(1));
        }
    }

    private sealed class QueryingService(Driver driver) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => driver.QueryAsync(stoppingToken);
    }
}
