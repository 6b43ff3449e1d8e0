using System.Runtime.CompilerServices;
using AspireElection.Jobs;
using AspireElection.Testing;
using AspireElection.Tests.Simulation;
using AspireElection.Timing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.Hosting;

/// <summary>The work's token means "stop now", and the token of <c>StopAsync</c> means "stop cleaning up".</summary>
public sealed class ServiceTokenTests : SimulatedHostTests
{
    private static readonly TimeSpan DrainLimit = new ElectionOptions().DrainLimit;

    private readonly Journal _journal = new();

    [Fact]
    public void A_lost_lease_cancels_the_stopping_token_without_the_thread_pool() => Run(async () =>
    {
        var runtime = World.Runtime with { Threads = new DedicatedThreadsOnly() };
        await using var node = new Candidate(Replica.Election, Store, new ElectionOptions(), null, runtime);
        var test = new TestLeadership();
        using var service = Create(0);
        var instance = new ServiceInstance(
            new ServiceDefinition("consumer", JobRetry.Default, _ => (service, true)),
            new TermContext(node.Work.CreateContext([], World.Clock), test.Leadership));
        _ = instance.RunAsync(report: _ => { });
        await instance.AdvanceAsync(ServicePhase.Started);
        await _journal.UntilAsync("executing");

        test.BeginResigning();
        await World.DelayAsync(TimeSpan.FromSeconds(1));
        Assert.Equal(["executing"], _journal.Lines);

        // Nothing is awaited, so no queued work can run.
        test.Lose();
        Assert.True(service.StoppingToken.IsCancellationRequested);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void StopAsync_gets_the_drain_limit_for_its_cleanup_after_a_lost_lease(bool isDraining) => Run(async () =>
    {
        await using var test = CreateTestElection();
        await using var replica = await StartAsync(test, cleanupSeconds: 3);
        if (isDraining)
        {
            replica.Node.Standby = true;
            await _journal.UntilAsync("stopping");
        }

        await test.LoseAsync(replica.Node);

        await _journal.UntilAsync("cleaned up");
        Assert.DoesNotContain(replica.Log, line => line.Contains("'Consumer' failed", StringComparison.Ordinal));
    });

    [Fact]
    public void A_cleanup_that_the_drain_limit_cancels_is_logged_as_a_failure() => Run(async () =>
    {
        await using var test = CreateTestElection();
        await using var replica = await StartAsync(test, cleanupSeconds: 60);
        var lostAt = Poll.Clock.GetTimestamp();

        await test.LoseAsync(replica.Node);

        await replica.UntilLoggedAsync("job 'Consumer' failed");
        Assert.InRange(Poll.Clock.GetElapsedTime(lostAt), DrainLimit, DrainLimit * 1.25);
    });

    private Consumer Create(int cleanupSeconds) => new(_journal, World.Clock, TimeSpan.FromSeconds(cleanupSeconds));

    private async Task<Replica> StartAsync(TestElection test, int cleanupSeconds)
    {
        var replica = await new Replica(
            "one",
            test,
            election => election.AddHostedService(_ => Create(cleanupSeconds)),
            options => options.DrainLimit = DrainLimit).StartAsync();
        await test.LeadAsync(replica.Node);
        await _journal.UntilAsync("executing");
        return replica;
    }

    private sealed class Consumer(Journal journal, TimeProvider clock, TimeSpan cleanup) : BackgroundService
    {
        public CancellationToken StoppingToken { get; private set; }

        public override async Task StopAsync(CancellationToken cancellationToken)
        {
            journal.Write("stopping");
            await Task.Delay(cleanup, clock, cancellationToken);
            journal.Write("cleaned up");
            await base.StopAsync(cancellationToken);
        }

        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            StoppingToken = stoppingToken;
            journal.Write("executing");
            await SimulatedWorld.CancelledAsync(stoppingToken);
        }
    }

    /// <summary>Runs the work of dedicated threads inline. The thread pool is blocked and runs nothing.</summary>
    private sealed class DedicatedThreadsOnly : ElectionThreads
    {
        public override void Cancel(CancellationTokenSource source) => source.Cancel();

        public override Task StartLongRunning(Func<Task> work) => work();

        public override Task Start(Func<Task> work) => new TaskCompletionSource().Task;

        public override ConfiguredTaskAwaitable YieldAsync() => new TaskCompletionSource().Task.ConfigureAwait(true);

        public override void WatchDeadline(IDeadline deadline, TimeSpan checkInterval) =>
            throw new NotSupportedException();
    }
}
