using System.Collections.Concurrent;
using System.Diagnostics;
using AspireElection.Dashboard.Timeline;
using AspireElection.History;
using AspireElection.Hosting;
using AspireElection.Telemetry;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Jobs.Ordinary;
using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Diagnostics;

/// <summary>Tests that the page, the log, the trace and the metrics give the same account of a failover.</summary>
[Collection(ProcessWideListeners.Name)]
public sealed class FailoverAccountTests
{
    private const string SessionGap = "31 ms after its session ended, and at most 10.0 s after its last renewal";

    private readonly StoreUnavailableException _down = new("Down.");
    private readonly ConcurrentQueue<Activity> _spans = [];
    private readonly ConcurrentQueue<double> _gaps = [];

    [Fact]
    public void An_ended_session_is_reported_with_the_measured_time_and_its_bound() => Run(async (cluster, old, next) =>
    {
        next.Store.OnAcquire = EndSessionAsync;
        await FailAsync(cluster, old, next);

        Assert.Equal($"node-1 lost its database session; node-2 took over {SessionGap}", await ReadPageAsync(cluster));
        AssertLogged(cluster, "lost its database session", SessionGap);
        AssertTelemetry(cluster, "disconnected", 0.031);
    });

    [Fact]
    public void A_note_of_the_failed_leader_refines_the_gap_but_not_the_reason() => Run(async (cluster, old, next) =>
    {
        next.Store.OnAcquire = EndSessionAsync;
        await next.StartAsync();
        old.Store.OnRenew = (_, _) => throw _down;
        old.Store.OnAcquire = _ => throw _down;
        old.Store.OnRelease = () => throw _down;
        await cluster.DelayAsync(15);

        Assert.Equal("node-1 lost its database session; node-2 took over after 1.0 s", await ReadPageAsync(cluster));
        AssertLogged(cluster, "lost its database session", SessionGap);
    });

    [Fact]
    public void A_failover_is_logged_although_the_ledger_is_unavailable() => Run(async (cluster, old, next) =>
    {
        next.Store.OnRead = _ => throw _down;
        await FailAsync(cluster, old, next);

        Assert.Single(cluster.Replicas[1].Log, line => line.Contains("There was no leader for 1.0 s to 10.0 s"));
    });

    [Fact]
    public void One_failed_call_of_the_successor_is_no_store_outage() => Run(async (cluster, old, next) =>
    {
        next.Store.OnHeartbeat = () =>
        {
            next.Store.OnHeartbeat = null;
            throw _down;
        };
        await FailAsync(cluster, old, next);

        Assert.Equal(
            "node-1 stopped renewing its lease; node-2 took over after 1.0 s to 10.0 s", await ReadPageAsync(cluster));
        AssertLogged(cluster, "stopped renewing its lease", "1.0 s to 10.0 s");
        AssertTelemetry(cluster, "expired", 1);
    });

    [Fact]
    public void A_leader_that_fails_during_its_handover_is_reported_as_a_failover() => Run(async (cluster, old, next) =>
    {
        await next.StartAsync();
        old.Store.OnRelease = () => throw _down;
        await cluster.StopAsync(cluster.Replicas[0]);
        await cluster.DelayAsync(15);

        Assert.StartsWith("node-1 stopped renewing its lease;", await ReadPageAsync(cluster));
        AssertLogged(cluster, "stopped renewing its lease", "1.0 s to 10.0 s");
        AssertTelemetry(cluster, "expired", 1);
    });

    [Theory]
    [InlineData(0, "lost the lease", 1)]
    [InlineData(7, "lost its lease during a store outage", 0)]
    public void A_quick_store_restart_is_an_outage_if_several_calls_fail(int seconds, string ending, int count) =>
        Run(async (cluster, only, _) =>
        {
            only.Store.Failure = _down;
            await cluster.DelayAsync(seconds);
            cluster.Store.Wipe();
            only.Store.Failure = null;
            await cluster.DelayAsync(20);

            Assert.StartsWith($"node-1 {ending};", await ReadPageAsync(cluster));
            AssertLogged(cluster, ending, "");
            Assert.Equal(count, cluster.Measure("election.failovers"));
        });

    [Theory]
    [InlineData(false, "stopped renewing its lease")]
    [InlineData(true, "lost its lease during a store outage")]
    public void A_failover_test_of_the_successor_is_no_store_outage_and_hides_none(bool hasRealOutage, string ending) =>
        Run(async (cluster, old, next) =>
        {
            using var faults = new InjectedFaults(Poll.Clock);
            await cluster.StartAsync(_ => { }, store: new FaultInjectingStore(next.Store, faults));
            faults.Cut(TimeSpan.FromSeconds(15));
            next.Store.Failure = hasRealOutage ? _down : null;
            await cluster.DelayAsync(22);
            next.Store.Failure = null;
            await cluster.DelayAsync(6);

            old.Store.Failure = _down;
            await cluster.DelayAsync(15);

            Assert.StartsWith($"node-1 {ending};", await ReadPageAsync(cluster));
        });

    [Fact]
    public void A_handover_is_no_failover_in_any_account() => Run(async (cluster, _, next) =>
    {
        await next.StartAsync();
        await cluster.Replicas[0].Node.ResignAsync();
        await cluster.DelayAsync(15);

        Assert.Matches("^node-1 (resigned|released the lease);", await ReadPageAsync(cluster));
        Assert.DoesNotContain(cluster.Replicas[1].Log, line => line.Contains("the previous leader"));
        Assert.DoesNotContain(_spans, span => span.DisplayName == "failover");
        Assert.Equal(0, cluster.Measure("election.failovers"));
    });

    [Fact]
    public void A_handover_logs_no_failure_on_a_store_that_reports_no_releases() => Run(async (cluster, _, next) =>
    {
        next.Store.OnObserve = sightings => sightings.Select(sighting => sighting with { Released = false });
        next.Store.OnAcquire = async acquire =>
        {
            var grant = await acquire();
            await cluster.DelayAsync(0.01);
            return grant with { PreviousTermReleased = null };
        };
        await next.StartAsync();
        await cluster.Replicas[0].Node.ResignAsync();
        await cluster.DelayAsync(15);

        Assert.StartsWith("node-1 resigned;", await ReadPageAsync(cluster));
        Assert.DoesNotContain(cluster.Replicas[1].Log, line => line.Contains("the previous leader"));
    });

    private static async ValueTask<Grant> EndSessionAsync(Func<ValueTask<Grant>> acquire) =>
        await acquire() with { SinceSessionEnded = TimeSpan.FromMilliseconds(31) };

    private static async Task<string> ReadPageAsync(Deployment cluster)
    {
        var history = await Transition.ReadAllAsync(cluster.Store, cluster.Replicas[0].Node.Election, default);
        return TransitionText.Describe(PlacedTransition.Place(history, null, cluster.Now)[^1]);
    }

    private static void AssertLogged(Deployment cluster, string ending, string gap)
    {
        var logged = Assert.Single(cluster.Replicas[^1].Log, line => line.Contains("the previous leader"));
        Assert.Contains($"node-1 {ending};", logged);
        Assert.Contains($"There was no leader for {gap}", logged);
    }

    private void AssertTelemetry(Deployment cluster, string reason, double seconds)
    {
        var failover = Assert.Single(_spans, span => span.DisplayName == "failover");
        Assert.Equal(reason, failover.GetTagItem("reason"));
        Assert.Equal(seconds, failover.Duration.TotalSeconds, 0.01);
        Assert.Equal(failover.Duration.TotalSeconds, _gaps.Last());
        Assert.Equal(1, cluster.Measure("election.failovers"));
    }

    private async Task FailAsync(Deployment cluster, Participant leader, Participant successor)
    {
        await successor.StartAsync();
        leader.Store.Failure = _down;
        await cluster.DelayAsync(15);
    }

    /// <summary>Runs a test with a leader, and with a successor that has not started.</summary>
    private void Run(Func<Deployment, Participant, Participant, Task> test) => Deployment.Run(async cluster =>
    {
        using var spans = Spans.Listen(_spans.Enqueue, ElectionTelemetry.Name);
        using var meters = Metrics.Listen((name, value, _) =>
        {
            if (name == "election.leaderless.duration")
                _gaps.Enqueue(value);
        });
        var leader = new Participant(cluster);
        await leader.StartAsync();
        await test(cluster, leader, new Participant(cluster));
    });

    private sealed class Participant(Deployment cluster)
    {
        public InterceptedStore Store { get; } = new(cluster.Store);

        public Task<Replica> StartAsync() => cluster.StartAsync(_ => { }, store: Store);
    }
}
