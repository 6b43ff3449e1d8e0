using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using AspireElection.Jobs;
using AspireElection.Stores.InProcess;
using AspireElection.Timing;

namespace AspireElection.Testing;

/// <summary>
/// Provides a <see cref="AspireElection.Leadership"/> and a <see cref="JobContext"/> for a unit test, without a running
/// election. The leadership lasts until the test ends it.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The leadership and the ledger hold no resources.")]
public sealed class TestLeadership : ILeadershipOwner
{
    private static readonly TimeSpan TrustDuration = TimeSpan.FromDays(30);

    /// <summary>Starts a leadership.</summary>
    /// <param name="token">The fencing token. The default is 1.</param>
    /// <param name="election">The name of the election. The default is <c>test</c>.</param>
    /// <param name="nodeId">The name of the leader. The default is <c>test</c>.</param>
    public TestLeadership(long token = 1, string election = "test", string nodeId = "test")
    {
        var clock = BootClock.Instance;
        Leadership = new Leadership(
            new Term(election, new CandidateId(nodeId, "test"), token),
            clock.GetUtcNow(),
            new TrustWindow(clock, clock.After(TrustDuration)),
            clock,
            new CallingThread(),
            this);
    }

    /// <summary>Gets the leadership. Disposing it ends it with <see cref="LossReason.Resigned"/>.</summary>
    public Leadership Leadership { get; }

    /// <summary>Gets the ledger of the job contexts. The default is an empty one in memory.</summary>
    public ILedger Ledger { get; init; } = new InProcessStore();

    /// <summary>Creates the context with which a test can call a job directly.</summary>
    /// <param name="services">The value of <see cref="JobContext.Services"/>. The default has no services.</param>
    /// <param name="report">Receives the job's progress reports. By default they are discarded.</param>
    public JobContext CreateJobContext(IServiceProvider? services = null, Func<double, Task>? report = null) =>
        new(Leadership, Ledger, report) { Services = services };

    /// <summary>
    /// Cancels <see cref="Leadership.Resigning"/>, as at the start of a handover. The leadership is still trusted.
    /// </summary>
    public void BeginResigning() => Leadership.SignalStop(LossReason.Resigned);

    /// <summary>Ends the leadership, and cancels its tokens before returning.</summary>
    /// <param name="reason">The reason to report. The default is <see cref="LossReason.Lost"/>.</param>
    public void Lose(LossReason reason = LossReason.Lost) => Leadership.End(reason);

    Task ILeadershipOwner.ResignAsync(Leadership leadership)
    {
        Lose(LossReason.Resigned);
        return Task.CompletedTask;
    }

    void ILeadershipOwner.OnEnded(Leadership leadership)
    {
    }

    void ILeadershipOwner.PublishEnd(Leadership leadership, LossReason reason, DateTimeOffset at)
    {
    }

    void ILeadershipOwner.ReportEnd(Leadership leadership, LossReason reason, DateTimeOffset at)
    {
    }

    /// <summary>Cancels synchronously, so that a test can assert immediately.</summary>
    private sealed class CallingThread : ElectionThreads
    {
        public override void Cancel(CancellationTokenSource source) => source.Cancel();

        public override void WatchDeadline(IDeadline deadline, TimeSpan checkInterval) =>
            Default.WatchDeadline(deadline, checkInterval);

        public override ConfiguredTaskAwaitable YieldAsync() => Default.YieldAsync();

        public override Task Start(Func<Task> work) => Default.Start(work);
    }
}
