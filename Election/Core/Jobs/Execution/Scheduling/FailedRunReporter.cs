using static System.FormattableString;

namespace AspireElection.Jobs;

/// <summary>Finds the runs of one job that have failed or were missed during a term, and queues them.</summary>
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
            if (each.WasReported || !IsFinal(run, plan))
                continue;

            var error = attempt.Text ?? FindRecordedError(run);
            // The next run of a periodic job continues what a deployment has interrupted, so nothing has failed.
            var isOnlyReplaced = error is null && run.State == RunState.Interrupted && plan.Schedule.Period is not null;
            if (isOnlyReplaced)
                continue;

            var time = plan.LocalTimeOf(run);
            _unsaved.Add(new(job.Name, term.Partition?.Key, time, error ?? InterruptionError, attempt.Exception));
        }

        AddMisses([.. closed.Where(each => IsListedMiss(each, plan))]);
        _unsaved.AddRange(plan.Notices.Select(notice =>
            new RunFailure(job.Name, term.Partition?.Key, notice.Last, notice.Text, Exception: null)
            {
                MissedCount = notice.Count,
            }));
        if (plan.IsRemoved && journal.Plan.Backlog is not { IsRemoved: true } && plan.RemainingCount > 0)
            AddRemoval(plan);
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

    /// <summary>A request or a backfill that was refused is closed as missed too, but is not listed.</summary>
    private static bool IsListedMiss(ClosedRun closed, JobPlan plan) =>
        closed is { WasPaused: false, Run: { State: RunState.Missed, Cause: RunCause.Schedule, Attempts: 0 } } &&
        plan.Backlog.Listed.Contains(closed.Run.Time);

    private static bool IsFinal(JobRun run, JobPlan plan)
    {
        if (run.State == RunState.Failed)
            return true;

        var isCutShort = run is { Attempts: > 0, State: RunState.Interrupted or RunState.Missed };
        var served = RunIds.IsBackfill(run.Id) ? plan.Retries.ServedBackfill : plan.Retries.Served;
        var isRetryQueued = RunIds.ParseRetry(run.Id) > served;
        return isCutShort && !isRetryQueued && !run.ReopensInNextTerm;
    }

    private void AddMisses(List<ClosedRun> misses)
    {
        if (misses.Count == 0)
            return;

        var (first, last) = (misses.Min(each => each.First), misses.Max(each => each.Run.Time));
        var reports = term.Partition is null ? null : term.Context.Commands.MissReportsOf(job);
        if (reports?.TryAdd(first, last) == false)
            return;

        var count = misses.Sum(each => each.Count);
        var missed = count == 1
            ? Invariant($"the occurrence of {last:u}")
            : Invariant($"{count} occurrences from {first:u} through {last:u}");
        var error = $"{(reports is null ? "The job has" : "One or more partitions have")} missed {missed}. " +
            "Retry or dismiss its unfinished runs.";
        _unsaved.Add(new(job.Name, Key: null, last, error, Exception: null)
        {
            MissedCount = count,
            ClaimAsync = reports is null ? null : stopping => reports.TryClaimAsync(first, last, stopping),
        });
    }

    private void AddRemoval(JobPlan plan)
    {
        var count = plan.RemainingCount;
        var error = Invariant($"The key source has removed this key, which has unfinished runs: {count}. ") +
            "Return the key again to run them, or dismiss them.";
        var open = plan.Current is { IsOpen: true, Cause: RunCause.Schedule } run ? run.Time : default;
        var last = plan.Backlog.Unfinished.Ranges.Select(range => range.ToLocal(range.Last)).Append(open).Max();
        _unsaved.Add(new(job.Name, term.Partition!.Key, last, error, Exception: null) { MissedCount = count });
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
