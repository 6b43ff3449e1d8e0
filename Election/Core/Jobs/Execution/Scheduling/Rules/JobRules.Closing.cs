namespace AspireElection.Jobs;

// The ways in which the rules close a run. Each of them ends in Close.
internal static partial class JobRules
{
    /// <summary>Occurrences that are closer together are not recorded if they pass behind the job's own run.</summary>
    private static readonly TimeSpan MinRecordedInterval = TimeSpan.FromHours(1);

    /// <summary>A canceled run is missing on purpose, so the job is then neither failing nor overdue.</summary>
    private static JobPlan CloseCurrent(JobPlan plan, RunState outcome)
    {
        var run = plan.Current!;
        plan = Close(plan, run, outcome);
        return plan with
        {
            Current = outcome == RunState.Done ? FindMissedAfter(plan, run) : plan.Closed[^1].Run,
            Requests = plan.Requests with { IsInterrupted = false },
            Failures = outcome is RunState.Done or RunState.Canceled ? FailureState.None : plan.Failures,
        };
    }

    /// <summary>An occurrence that missed its window while a requested run was open is still the latest one.</summary>
    private static JobRun? FindMissedAfter(JobPlan plan, JobRun run)
    {
        if (!run.WasRequested || plan.Backlog.Listed.Ranges is not [.., var latest])
            return null;

        var wasMissedMeanwhile = latest.Outcome == PastRun.Missed && latest.Last > run.Time;
        return wasMissedMeanwhile ? JobRun.Scheduled(latest.Last) with { State = RunState.Missed } : null;
    }

    /// <summary>Closes the current run if it waits, unless a request demands that it is repeated.</summary>
    private static JobPlan CloseWaitingRun(JobPlan plan)
    {
        if (plan.Current is not { IsWaiting: true } run || plan.Requests.IsInterrupted)
            return plan;

        if (IsOccurrence(plan, run) && run.Time > plan.Backlog.OwedSince)
            return OweCurrent(plan, run);

        if (run.State == RunState.WaitingAfterFailure)
            return CloseCurrent(plan, RunState.Failed);

        return CloseCurrent(plan, IsOccurrence(plan, run) ? RunState.Missed : RunState.Interrupted);
    }

    /// <summary>Closes a scheduled time for which nothing has started. A request can still serve it.</summary>
    private static JobPlan CloseOccurrence(JobPlan plan, DateTimeOffset time, RunState outcome, long count = 1)
    {
        plan = Close(plan, JobRun.Scheduled(time), outcome, count);
        return plan.Current is { IsOpen: true } ? plan : plan with { Current = plan.Closed[^1].Run };
    }

    private static JobPlan CloseRequest(JobPlan plan, WaitingRequest request, RunState outcome) =>
        Close(plan with { Requests = plan.Requests.Remove(request) }, request.Run, outcome);

    /// <summary>Moves the schedule position forward to a later occurrence, and closes those that it passes.</summary>
    private static JobPlan MissOccurrencesBefore(JobPlan plan, DateTimeOffset? end, Moment now)
    {
        if (plan.Scheduled?.Wall is not { } first || end is null)
            return plan;

        if (first >= end)
            return plan;

        plan = MoveSchedule(plan, end, now) with { Failures = plan.Failures.Expect(first) };
        (plan, var owedFrom) = Owe(plan, first, end.Value);
        var firstRecorded = first;
        while (plan.Schedule.IsCron && firstRecorded < owedFrom && IsBehindOwnRun(plan, firstRecorded))
            firstRecorded = plan.Schedule.NextAfter(firstRecorded) ?? owedFrom;

        if (OccurrenceRange.Between(plan.Schedule, first, firstRecorded) is { } overtaken)
            plan = Close(plan, JobRun.Scheduled(overtaken.Last), RunState.Overtaken, overtaken.Count);

        return ListAsMissed(plan, firstRecorded, owedFrom, wasPaused: false);
    }

    /// <summary>Closes the occurrences from one time until before another.</summary>
    private static JobPlan ListAsMissed(JobPlan plan, DateTimeOffset start, DateTimeOffset end, bool wasPaused)
    {
        if (OccurrenceRange.Between(plan.Schedule, start, end) is not { } missed)
            return plan;

        plan = CloseOccurrence(plan, missed.Last, RunState.Missed, missed.Count);
        return plan with
        {
            Backlog = plan.Backlog.List(missed),
            Closed = [.. plan.Closed.SkipLast(1), plan.Closed[^1] with { First = missed.First, WasPaused = wasPaused }],
        };
    }

    /// <summary>Whether an occurrence of a frequent job came due while its last attempt was executing.</summary>
    private static bool IsBehindOwnRun(JobPlan plan, DateTimeOffset time)
    {
        var wasJobBusy = time > plan.BusySince && time <= plan.BusyUntil;
        return wasJobBusy && plan.Schedule.NextAfter(time) - time < MinRecordedInterval;
    }

    /// <summary>No attempt starts later than the window after its occurrence, except on request.</summary>
    private static JobPlan EnforceStartWindow(JobPlan plan, Moment now)
    {
        if (plan.Schedule.StartWindow is null || plan.Control.IsSuspended)
            return plan;

        if (plan.Current is { RepeatAt: { } repeatAt, WasRequested: false } run)
        {
            var nextAttemptAt = now.HasReached(repeatAt) ? now.Wall : repeatAt.Wall;
            if (IsPastWindow(plan, run.Time, nextAttemptAt))
                plan = StayOverdue(CloseCurrent(plan, RunState.Missed), run.Time);
        }

        if (plan.Scheduled?.Wall is not { } due || !IsPastWindow(plan, due, now.Wall))
            return plan;

        plan = StayOverdue(CloseOccurrence(plan, due, RunState.Missed), due);
        return MoveSchedule(plan, plan.Schedule.NextAfter(now.Wall), now);
    }

    private static bool IsPastWindow(JobPlan plan, DateTimeOffset occurrence, DateTimeOffset start)
    {
        var dueAt = plan.Continuation is { HasBegun: true } moved && moved.Occurrence == occurrence
            ? moved.At
            : occurrence;
        return start - dueAt > plan.Schedule.StartWindow;
    }

    private static JobPlan StayOverdue(JobPlan plan, DateTimeOffset missed) =>
        plan with { Failures = plan.Failures.Expect(missed) with { FirstAttemptUntil = null } };

    private static JobPlan CancelCurrent(JobPlan plan, CancelCommand cancel)
    {
        var isOpen = plan.Current is { IsOpen: true } or { ReopensInNextTerm: true };
        if (!isOpen || !cancel.Covers(plan.Current!.Id))
            return plan;

        plan = CloseCurrent(plan, RunState.Canceled);
        return plan.Schedule.IsRunOnce ? plan with { Scheduled = null } : plan;
    }

    /// <summary>The interrupted request of another version has no current run in this build.</summary>
    private static JobPlan CancelInheritedRequest(JobPlan plan, CancelCommand cancel)
    {
        if (plan is not { Current: null, Requests: { IsInterrupted: true } requests })
            return plan;

        var isCanceled = cancel.Covers(RunIds.OfRequest(requests.Started)) ||
            cancel.Covers(RunIds.OfKeyRequest(requests.StartedForKey));
        return isCanceled ? plan with { Requests = requests with { IsInterrupted = false } } : plan;
    }

    /// <summary>Cancels the latest occurrence that was due for the caller. It had replaced the earlier ones.</summary>
    private static JobPlan CancelDueOccurrences(JobPlan plan, DateTimeOffset seenAt, Moment now)
    {
        // The caller's clock may be ahead.
        var lastSeen = seenAt < now.Wall ? seenAt : now.Wall;
        if (plan.Scheduled!.Value.Wall > lastSeen)
            return plan;

        var seen = LatestDue(plan, lastSeen);
        plan = MissOccurrencesBefore(CloseWaitingRun(plan), seen, now);
        plan = CloseOccurrence(plan, seen, RunState.Canceled) with { Failures = FailureState.None };
        return MoveSchedule(plan, plan.Schedule.FirstRunFrom(seen, lastSeen), now);
    }

    /// <summary>Whether the run is for a cron occurrence. An operator can retry only such runs.</summary>
    private static bool IsOccurrence(JobPlan plan, JobRun run) => run.Cause switch
    {
        RunCause.Retry or RunCause.Owed => true,
        RunCause.Schedule => plan.Schedule.IsCron,
        _ => false,
    };

    private static JobPlan ListAsUnfinished(JobPlan plan, JobRun closed)
    {
        if (!IsOccurrence(plan, closed))
            return plan;

        // An operator's retry does not use up the attempts of an owed occurrence.
        var isRetry = closed is { Cause: RunCause.Retry, State: not RunState.Canceled };
        if (isRetry && plan.Backlog.Owed.Find(closed.Time) is { } owed)
        {
            owed = owed with { Attempts = closed.Attempts, Outcome = closed.Outcome };
            return plan with { Backlog = plan.Backlog.Owe(owed) };
        }

        return plan with { Backlog = plan.Backlog.List(ToRange(plan, closed)) };
    }

    /// <summary>The run of an earlier schedule must not join this one's ranges, or take its zone.</summary>
    private static OccurrenceRange ToRange(JobPlan plan, JobRun run)
    {
        var own = plan.Schedule.IsCron ? plan.Schedule.Unbounded.NextAfter(run.Time.AddTicks(-1)) : null;
        var schedule = own?.EqualsExact(run.Time) == true
            ? plan.Schedule.ToString()
            : plan.Backlog.Find(run.Time)?.Schedule;
        return new(run.Time, schedule, run.Outcome) { Attempts = run.Attempts };
    }

    private static JobPlan WithCanceledVersion(JobPlan plan, string version) => plan with
    {
        CanceledVersions = CanceledVersion.Add(plan.CanceledVersions, new(version, plan.Requests.Started)),
    };
}
