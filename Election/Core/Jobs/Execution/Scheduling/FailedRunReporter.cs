namespace AspireElection.Jobs;

/// <summary>Finds the runs of one job that have failed for good during a term, and queues them.</summary>
internal sealed class FailedRunReporter(JobDefinition job, TermContext term, JobJournal journal, FailureQueue queue)
{
    private const string InterruptionError =
        "The run was interrupted by a handover, a crash or a lost lease, and is not repeated.";

    /// <summary>The last failed attempt of each open run. A retry can execute while another waits.</summary>
    private readonly Dictionary<DateTimeOffset, JobResult> _attempts = [];
    private readonly List<RunFailure> _unsaved = [];

    public void OnAttemptEnded(JobRun run, JobResult result)
    {
        if (result.Outcome == RunOutcome.Failed)
            _attempts[run.Time] = result;
    }

    /// <param name="closed">The runs that the rules have closed.</param>
    /// <param name="plan">The plan after that.</param>
    public void OnClosed(IReadOnlyList<ClosedRun> closed, JobPlan plan)
    {
        foreach (var each in closed)
        {
            var run = each.Run;
            _attempts.Remove(run.Time, out var attempt);
            if (!IsFinal(run, plan))
                continue;

            var error = attempt.Text ?? FindRecordedError(run);
            // The next run of a periodic job continues what a deployment has interrupted, so nothing has failed.
            var isOnlyReplaced = error is null && run.State == RunState.Interrupted && plan.Schedule.Period is not null;
            if (isOnlyReplaced)
                continue;

            var time = TimeZoneInfo.ConvertTime(run.Time, job.Schedule.Zone ?? TimeZoneInfo.Utc);
            _unsaved.Add(new(job.Name, term.Partition?.Key, time, error ?? InterruptionError, attempt.Exception));
        }
    }

    /// <summary>
    /// Called after a write of the record, so that a callback finds the run there. If a term ends without recording a
    /// run's end, the next one repeats or closes that run, and it alone knows whether the run has failed.
    /// </summary>
    public void OnSaved()
    {
        if (journal.IsWritten || term.Leadership.IsTrusted)
            _unsaved.ForEach(queue.Add);

        _unsaved.Clear();
    }

    private static bool IsFinal(JobRun run, JobPlan plan)
    {
        if (run.State == RunState.Failed)
            return true;

        var isCutShort = run is { Attempts: > 0, State: RunState.Interrupted or RunState.Missed };
        var served = RunIds.IsBackfill(run.Id) ? plan.Retries.ServedBackfill : plan.Retries.Served;
        var isRetryQueued = RunIds.ParseRetry(run.Id) > served;
        return isCutShort && !isRetryQueued && !run.ReopensInNextTerm;
    }

    /// <summary>An interrupted attempt has no error, but its entry keeps that of the run's first attempt.</summary>
    private string? FindRecordedError(JobRun run)
    {
        var state = journal.State;
        var recorded = state.UnfinishedRuns.Concat(state.LastRuns)
            .Where(entry => entry.ScheduledTime == run.Time)
            .Select(entry => entry.Error ?? entry.FirstError)
            .LastOrDefault(error => error is not null);
        return recorded ?? (run.State == RunState.Failed ? state.LastError ?? "The error is not recorded." : null);
    }
}
