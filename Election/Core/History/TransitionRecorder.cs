using AspireElection.Timing;
using Microsoft.Extensions.Logging;

namespace AspireElection.History;

/// <summary>
/// Records how each of a candidate's terms started, and writes a handover note when one ends. It runs in the
/// background: no drain, release or renewal waits for it, and a failure loses only history.
/// </summary>
internal sealed class TransitionRecorder(
    ILedger ledger, LeadershipTimes times, TimeProvider clock, ElectionThreads threads, SemaphoreSlim turns, ILogger logger)
{
    private readonly Lock _gate = new();
    private TermRecording? _newest;

    /// <summary>
    /// Whether the job scheduler calls <see cref="JobsBegin"/>. If not, work is considered to start with the term.
    /// </summary>
    public bool TellsOfJobs { get; init; }

    /// <summary>Whether the leader has work other than jobs.</summary>
    public bool HasWork { get; init; }

    /// <summary>
    /// Starts recording in the background and returns a completed task, so that a drain never waits for the recording.
    /// </summary>
    public Task BeginAsync(Leadership held)
    {
        if (RecordingOf(held) is not { } recording)
            return Task.CompletedTask;
        if (HasWork && !TellsOfJobs)
            recording.JobsBegin();
        recording.Start(TellsOfJobs || HasWork, threads);
        return Task.CompletedTask;
    }

    /// <summary>
    /// Reports that the term's first job has started, or that all jobs are scheduled and none is due. Idempotent.
    /// </summary>
    public void JobsBegin(Leadership held) => RecordingOf(held)?.JobsBegin();

    /// <summary>
    /// Creates the term's recorder on first use, because jobs may start before the recording does. Returns null if a
    /// newer term has started.
    /// </summary>
    private TermRecording? RecordingOf(Leadership held)
    {
        lock (_gate)
        {
            if (_newest is null || _newest.Held.Token < held.Token)
                _newest = new TermRecording(held, ledger, times, clock, turns, logger);
            return _newest.Held == held ? _newest : null;
        }
    }
}
