namespace AspireElection.Jobs;

// What a partition gains and loses when its key gets other times.
internal static partial class JobRules
{
    private static JobPlan ApplyKeyTimes(JobPlan plan, KeyListing? listing, Moment now)
    {
        if (listing is not { HasTimes: true } || !plan.Schedule.IsCron)
            return plan;

        if (plan is { Scheduled: null, Coverage: null, Schedule.Ends: null })
            return BeginKey(plan, listing, now);

        plan = LeaveProvisionalZone(plan, listing, now);
        if ((listing.Begins, listing.Ends) == (plan.Schedule.Begins, plan.Schedule.Ends))
            return plan;

        var changedAt = FindTimeOfChange(listing, now);
        if (LosesDueOccurrence(plan, listing))
            plan = OweThrough(plan, changedAt, now);

        return ListLostOccurrences(AdoptTimes(RecordGaps(plan, changedAt), listing, now));
    }

    /// <summary>Plans a key that has never had a position from the source's last call without it.</summary>
    private static JobPlan BeginKey(JobPlan plan, KeyListing listing, Moment now)
    {
        var absentAt = FindTimeOfChange(listing, now);
        var coverage = new KeyCoverage(absentAt);
        // Otherwise the record may have been lost, and nothing is known about its past.
        var isAdded = listing.AbsentAt <= listing.ListedSince;
        if (isAdded && listing.FirstOwedAt is { } firstOwedAt)
            coverage = coverage.WithGap(plan.Schedule, firstOwedAt.AddTicks(1), absentAt.AddTicks(1));

        if (plan.Schedule.InZone(listing.TimeZone) is null)
        {
            var dueAfter = listing.Begins is null ? listing.ListedSince ?? absentAt : absentAt;
            coverage = coverage with { ProvisionalSince = dueAfter };
        }

        return AdoptTimes(plan with { Coverage = coverage }, listing, now);
    }

    /// <summary>
    /// Plans a key again whose zone has been unknown from its beginning. Nothing has run, and the zone decides which
    /// date is its first.
    /// </summary>
    private static JobPlan LeaveProvisionalZone(JobPlan plan, KeyListing listing, Moment now)
    {
        if (plan.Coverage?.ProvisionalSince is not { } since || plan.Schedule.InZone(listing.TimeZone) is not { } known)
            return plan;

        var (earlier, _) = plan.Coverage.Take(since.AddTicks(1), DateTimeOffset.MaxValue);
        plan = plan with
        {
            Schedule = known,
            Current = null,
            Failures = FailureState.None,
            Backlog = plan.Backlog.Remove(since.AddTicks(1), DateTimeOffset.MaxValue),
            LastServed = null,
            Edit = null,
            Coverage = earlier with { ProvisionalSince = null },
        };
        return MoveToUnservedDate(NoteServedDates(plan), known.Unbounded.NextAfter(since), now);
    }

    /// <summary>Returns until when the source surely lacked the key, or had its earlier times.</summary>
    private static DateTimeOffset FindTimeOfChange(KeyListing listing, Moment now) =>
        listing.AbsentAt < now.Wall ? listing.AbsentAt.Value : now.Wall;

    /// <summary>Whether the new times lack something that was due under the earlier ones, as in a pause.</summary>
    private static bool LosesDueOccurrence(JobPlan plan, KeyListing listing)
    {
        if (plan.Scheduled?.Wall is not { } first || listing.AbsentAt is not { } changedAt || first > changedAt)
            return false;

        var wasAbsent = first < listing.ListedSince;
        return !wasAbsent && (first < listing.Begins || LatestDue(plan, changedAt) >= listing.Ends);
    }

    /// <summary>Records what has passed outside the key's times, before those or the schedule change.</summary>
    private static JobPlan RecordGaps(JobPlan plan, DateTimeOffset until)
    {
        var (schedule, position) = (plan.Schedule, plan.Scheduled?.Wall);
        until = position <= until ? position.Value.AddTicks(-1) : until;
        var coverage = plan.Coverage ?? InferCoverage(plan, until);
        var hasMoved = position != schedule.NextAfter(coverage.Through);
        var scheduledUntil = hasMoved ? position ?? schedule.Ends : null;
        DateTimeOffset?[] handled = [coverage.Through, until, scheduledUntil?.AddTicks(-1)];
        return plan with { Coverage = coverage.ExtendTo(handled.Max()!.Value, schedule) };
    }

    /// <summary>A plan without a coverage shows only where its occurrences have ended, and has no gap.</summary>
    private static KeyCoverage InferCoverage(JobPlan plan, DateTimeOffset until)
    {
        var hasBegun = plan is not { LastScheduledTime: null, LastDone: null, Current: null, Backlog.IsEmpty: true };
        var end = hasBegun ? plan.Scheduled?.Wall ?? plan.Schedule.Ends : null;
        DateTimeOffset?[] handled = [end?.AddTicks(-1) ?? until, plan.LastScheduledTime, plan.LastDone];
        return new(handled.Max()!.Value);
    }

    /// <summary>Returns the first occurrence that is still to be handled, whatever the key's times.</summary>
    private static DateTimeOffset? FindNextUnhandled(JobPlan plan) =>
        plan.Coverage is { } coverage ? plan.Schedule.Unbounded.NextAfter(coverage.Through) : plan.Scheduled?.Wall;

    /// <summary>Continues under the key's new times, and recovers the gaps that they contain.</summary>
    private static JobPlan AdoptTimes(JobPlan plan, KeyListing listing, Moment now)
    {
        var schedule = plan.Schedule with { Begins = listing.Begins, Ends = listing.Ends };
        var begins = listing.Begins ?? plan.FirstListedAt ?? now.Wall;
        var (coverage, gained) = plan.Coverage!.Take(begins, listing.Ends ?? DateTimeOffset.MaxValue);
        plan = plan with { Schedule = schedule, Coverage = coverage };
        plan = MoveSchedule(plan, schedule.NextAfter(coverage.Through), now);
        if (listing.FirstOwedAt is not { } firstOwedAt)
            return plan;

        // What the source has declared late may be the past of an import, so an operator decides about it.
        var changedAt = FindTimeOfChange(listing, now);
        var owedUntil = listing.OwedUntil ?? DateTimeOffset.MaxValue;
        var missed = new OccurrenceSet([.. gained.SelectMany(gap => ListOccurrences(plan, gap))])
            .Between(firstOwedAt, owedUntil);
        var late = plan.Owes ? missed.Between(firstOwedAt, changedAt) : missed;
        var owed = plan.Owes ? missed.Between(changedAt.AddTicks(1), owedUntil) : OccurrenceSet.Empty;
        plan = plan with { Backlog = owed.Ranges.Aggregate(plan.Backlog, (backlog, range) => backlog.Owe(range)) };
        return ListWithNotice(plan, late.Ranges, ListingCause.ReturnedLate);
    }

    private static IEnumerable<OccurrenceRange> ListOccurrences(JobPlan plan, CoverageGap gap)
    {
        var schedule = JobSchedule.ParseCron(gap.Schedule) ?? plan.Schedule.Unbounded;
        return ListEnabledTimes(plan, gap.Start, gap.End)
            .Select(enabled => OccurrenceRange.Between(schedule, enabled.Start, enabled.End))
            .OfType<OccurrenceRange>();
    }

    /// <summary>Nothing runs outside the key's times, but what was unfinished there stays listed.</summary>
    private static JobPlan ListLostOccurrences(JobPlan plan)
    {
        var owed = plan.Backlog.Owed;
        var inside = (From: plan.Schedule.Begins ?? default, Until: plan.Schedule.Ends ?? DateTimeOffset.MaxValue);
        List<OccurrenceRange> lost = [.. owed.Without(inside.From, inside.Until.AddTicks(-1)).Ranges];
        if (plan.Current is { Cause: RunCause.Schedule } run && !plan.Schedule.Includes(run.Time))
        {
            var hasFailed = run.State == RunState.WaitingAfterFailure;
            if (run.IsOpen)
                lost.Add(ToRange(plan, run with { State = hasFailed ? RunState.Failed : RunState.Missed }));

            plan = MarkRetryServed(plan) with { Current = null, Failures = FailureState.None };
            plan = plan with { Requests = plan.Requests with { IsInterrupted = false } };
        }

        // No later run may follow that would end the report.
        if (lost.Count > 0 && plan.Current is null)
            plan = plan with { Failures = FailureState.None };

        return ListWithNotice(plan, lost, ListingCause.OutsideKeyTimes);
    }
}
