namespace AspireElection.Jobs;

/// <summary>Applies the events of a job to its record. It has no I/O, clock or lock.</summary>
internal static class JobRecording
{
    private const string GivenUpReason = "The schedule was edited, and the same date already has a run.";

    /// <summary>Records a plan, with the runs that it has closed.</summary>
    public static RecordDraft WithPlan(
        this RecordDraft draft, SavedPlan plan, IReadOnlyList<ClosedRun> closed, DateTimeOffset now)
    {
        var entries = closed.Where(run => run.NeedsEntry).Select(run => Describe(draft, run, now));
        var record = entries.Aggregate(draft.Record, (earlier, entry) => earlier.WithUnstartedRun(entry));
        var backlog = plan.Backlog ?? Backlog.None;
        if (backlog != record.Backlog)
        {
            var latest = backlog.ListLatest(UnfinishedRun.Kept);
            record = record with
            {
                Backlog = backlog,
                Unfinished = record.Unfinished.With(latest, record.Runs, draft.Describe(now)),
            };
        }

        var state = draft.State;
        if (plan.Current?.DroppedAs == PastRun.Canceled)
            state = state with { Interrupted = 0 };

        // A cancel or a dismissal ends the report of a failure.
        if (plan.FailedRuns == 0 && state.Status is LeaderJobStatus.Failed or LeaderJobStatus.Waiting)
            state = state with { Status = LeaderJobStatus.Waiting, LastError = null };

        if (plan.Obstacle is { } obstacle)
            state = state with { Status = LeaderJobStatus.Failed, LastError = obstacle };

        return draft with { Record = record with { State = state }, Plan = plan };
    }

    /// <summary>
    /// Records the start of an attempt. A run of an earlier occurrence leaves the job's state alone, because that
    /// describes the current run, on which the schedule and the health depend.
    /// </summary>
    public static RecordDraft WithStart(
        this RecordDraft draft, JobRun run, RunReason reason, DateTimeOffset now, DateTimeOffset? requestedAt = null)
    {
        if (!run.IsApart)
        {
            // A later attempt still serves the request that has started its run.
            requestedAt ??= run.Attempts > 1 ? draft.State.RequestedAt : null;
            var requested = draft.With(draft.State with { RequestedAt = requestedAt });
            return requested.Start(now, keepsError: reason != RunReason.Schedule) with { BeforeRun = draft.State };
        }

        var attempt = WithTime(draft.Describe(now), run) with { Outcome = PastRun.Interrupted };
        var running = new RunningRetry(RunIds.ParseRetry(run.Id), attempt)
        {
            IsBackfill = RunIds.IsBackfill(run.Id),
            IsOwed = run.Cause == RunCause.Owed,
        };
        return draft with { RunningRetry = running };
    }

    public static RecordDraft WithEnd(this RecordDraft draft, JobRun run, JobResult result)
    {
        var started = draft.RunningRetry?.Attempt.Started ?? draft.State.LastRun!.Value;
        var attempt = WithTime(draft.Describe(started, result, result.JobOutcomeName), run);
        if (!run.IsApart)
            attempt = attempt with { RequestedAt = draft.State.RequestedAt };

        var state = run.IsApart ? draft.State : GetStateAfter(draft, result, attempt);
        var record = result.Outcome switch
        {
            not RunOutcome.Skipped => draft.Record.WithAttempt(attempt),
            // Every occurrence of such a job is accounted for, so one that it has declined must leave a trace.
            _ when draft.Plan.Backlog?.OwedSince is not null =>
                draft.Record.WithAttempt(attempt with { Outcome = PastRun.GivenUp }),
            _ => draft.Record,
        };
        return draft with
        {
            Record = record.WithSite(result.Site) with { State = state with { Progress = null } },
            BeforeRun = null,
            RunningRetry = null,
        };
    }

    private static JobState GetStateAfter(RecordDraft draft, JobResult result, PastRun attempt) => result.Outcome switch
    {
        RunOutcome.Skipped => draft.BeforeRun!.AsSkipped(result.Text),
        RunOutcome.Stopped => draft.State.AsInterrupted(),
        RunOutcome.Failed or RunOutcome.Canceled => draft.Finish(result),
        _ => draft.Finish(result) with
        {
            DoneVersion = draft.Plan.Version,
            LastSuccess = attempt.Ended,
            SucceededRequest = draft.Plan.StartedRequest,
        },
    };

    private static PastRun Describe(RecordDraft draft, ClosedRun closed, DateTimeOffset now) =>
        WithTime(draft.Describe(now), closed.Run) with
        {
            Outcome = closed.Run.Outcome,
            Version = closed.Run.Version,
            DurationMs = 0,
            Error = closed.Run.State == RunState.GivenUp ? GivenUpReason : null,
            MissedCount = closed.Run.State == RunState.Missed ? int.CreateSaturating(closed.Count) : 0,
        };

    private static PastRun WithTime(PastRun entry, JobRun run) =>
        entry with { ScheduledTime = run.Time, Attempts = run.Attempts, IsRetry = run.IsApart };
}
