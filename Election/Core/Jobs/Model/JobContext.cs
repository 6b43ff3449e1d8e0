using System.Diagnostics.CodeAnalysis;
using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>Provides a running job with its leadership, its services, the ledger and progress reporting.</summary>
public sealed class JobContext
{
    private readonly Func<double, Task> _report;

    /// <summary>
    /// Initializes a new instance. The leader creates one for each run, and a test can create one to call a job
    /// directly.
    /// </summary>
    /// <param name="leadership">
    /// The leadership under which the job runs. A test can obtain one from <see cref="Testing.TestLeadership"/>.
    /// </param>
    /// <param name="ledger">The ledger of the election.</param>
    /// <param name="report">Receives the job's progress reports, or null to discard them.</param>
    public JobContext(Leadership leadership, ILedger ledger, Func<double, Task>? report = null)
    {
        ArgumentNullException.ThrowIfNull(leadership);
        ArgumentNullException.ThrowIfNull(ledger);
        Leadership = leadership;
        Ledger = ledger;
        _report = report ?? (static _ => Task.CompletedTask);
        State = new AttemptState(leadership.Resigning, leadership.Lost);
    }

    /// <summary>Gets the job's name. In a context that a test creates, the default is empty.</summary>
    public string Name { get; init; } = "";

    /// <summary>
    /// Gets the time that this run is for, which stays the same across retries, handovers and crashes. For a cron job,
    /// it is the occurrence, with the offset of the zone in which it was due, and the latest one if several were
    /// missed. A request that serves an unfinished occurrence keeps its time, until the next occurrence replaces it.
    /// </summary>
    /// <remarks>
    /// For other runs, it is when they became due or were requested, so it does not identify their work; see
    /// <see cref="Occurrence"/>. In a context that a test creates, the default is
    /// <see cref="DateTimeOffset.UnixEpoch"/>.
    /// </remarks>
    public DateTimeOffset ScheduledTime { get; init; } = DateTimeOffset.UnixEpoch;

    /// <summary>
    /// Gets the occurrence of a cron job for which <c>CommitOnceAsync</c> commits. It is the
    /// <see cref="ScheduledTime"/>, except that an extra run has the last one that was due before its request.
    /// </summary>
    /// <remarks>With any other schedule, it is the <see cref="ScheduledTime"/>, and identifies no work.</remarks>
    public DateTimeOffset Occurrence => State.RepeatedOccurrence ?? ScheduledTime;

    /// <summary>Gets the number of this start for its <see cref="ScheduledTime"/>, counted from 1.</summary>
    public int Attempt { get; init; } = 1;

    /// <summary>Gets the leadership under which the job runs. Pass its fencing token with every write.</summary>
    public Leadership Leadership { get; }

    /// <summary>Gets the term to pass to fenced writes.</summary>
    public Term Term => Leadership.Term;

    /// <summary>
    /// Gets the election's fenced key-value state, in which a job can keep data for its next run on any node.
    /// </summary>
    public ILedger Ledger { get; }

    /// <summary>
    /// Gets the services of this run, from a scope that is disposed when the run ends. In a context that a test
    /// creates, the default has no services.
    /// </summary>
    [AllowNull]
    public IServiceProvider Services { get => field ?? NoServices.Instance; init; }

    /// <summary>Gets the partition that this run is for, or null if the job is not partitioned.</summary>
    public PartitionContext? Partition { get; init; }

    internal AttemptState State { get; init; }

    /// <summary>
    /// Reports the job's progress for display. Progress is written to the store at most once per second.
    /// </summary>
    /// <param name="progress">The completed fraction, from 0 to 1. Other numbers are clamped; NaN is ignored.</param>
    public Task ReportAsync(double progress)
    {
        using var detached = CallerContext.Leave();
        return double.IsNaN(progress) ? Task.CompletedTask : _report(Math.Clamp(progress, 0, 1));
    }

    internal JobContext WithServices(IServiceProvider services) => new(Leadership, Ledger, _report)
    {
        Services = services,
        Partition = Partition,
        Name = Name,
        ScheduledTime = ScheduledTime,
        Attempt = Attempt,
        State = State,
    };

    private sealed class NoServices : IServiceProvider
    {
        public static readonly NoServices Instance = new();

        public object? GetService(Type serviceType) => null;
    }
}
