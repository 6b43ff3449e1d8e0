using AspireElection.Timing;
using Microsoft.Extensions.Logging;

namespace AspireElection.History;

/// <summary>
/// Records how each of a candidate's terms started, and writes a handover note when one ends. It runs in the
/// background: no drain, release or renewal waits for it, and a failure loses only history.
/// </summary>
internal sealed class TransitionRecorder(
    ILedger ledger,
    ElectionDurations times,
    TimeProvider clock,
    ElectionThreads threads,
    SemaphoreSlim throttle,
    ILogger logger)
{
    private readonly Lock _gate = new();
    private TermRecorder? _newest;

    /// <summary>
    /// Whether the job scheduler calls <see cref="OnJobsStarted"/>. If not, work is considered to start with the term.
    /// </summary>
    public bool IsNotifiedOfJobs { get; init; }

    /// <summary>Whether the leader has work other than jobs.</summary>
    public bool HasWork { get; init; }

    /// <summary>Names the nodes in the log. If it is null, their node IDs are logged.</summary>
    public NodeLabels? Labels { get; init; }

    /// <summary>The name that is recorded with each term, or null.</summary>
    public DeploymentName? Deployment { get; init; }

    /// <summary>
    /// Starts recording the term's history in the background and returns a completed task, so that a drain never waits
    /// for the recording.
    /// </summary>
    public Task StartAsync(Leadership leadership)
    {
        if (GetRecorder(leadership) is not { } recorder)
            return Task.CompletedTask;
        if (HasWork && !IsNotifiedOfJobs)
            recorder.OnJobsStarted();
        recorder.Start(IsNotifiedOfJobs || HasWork, threads);
        return Task.CompletedTask;
    }

    /// <summary>
    /// Reports that the term's first job has started, or that all jobs are scheduled and none is due. Idempotent.
    /// </summary>
    public void OnJobsStarted(Leadership leadership) => GetRecorder(leadership)?.OnJobsStarted();

    /// <summary>
    /// Creates the term's recorder on first use, because jobs may start before the recording does. Returns null if a
    /// newer term has started.
    /// </summary>
    private TermRecorder? GetRecorder(Leadership leadership)
    {
        lock (_gate)
        {
            if (_newest is null || _newest.Leadership.Token < leadership.Token)
            {
                _newest = new TermRecorder(leadership, ledger, times, clock, throttle, logger, Labels)
                {
                    Deployment = Deployment,
                };
            }

            return _newest.Leadership == leadership ? _newest : null;
        }
    }
}
