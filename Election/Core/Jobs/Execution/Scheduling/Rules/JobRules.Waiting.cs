namespace AspireElection.Jobs;

// How long a run can wait for a slot before the rules close an occurrence as missed.
internal static partial class JobRules
{
    /// <summary>Leaves time for all waiting partitions of a node to start.</summary>
    private static readonly TimeSpan MaxStartMargin = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Returns a time shortly before a start window closes, or before an occurrence replaces one whose miss would be
    /// recorded. Null if neither happens. A frequent job catches up with its next occurrence instead.
    /// </summary>
    public static DateTimeOffset? FindLatestSafeStart(JobPlan plan)
    {
        if (!plan.Schedule.IsCron || plan.Control.IsSuspended || plan.Owes)
            return null;

        var repeated = plan.Current is { RepeatAt: not null, WasRequested: false } ? plan.Current : null;
        DateTimeOffset?[] occurrences = [repeated?.Time, plan.Scheduled?.Wall];
        return occurrences.OfType<DateTimeOffset>().Min(time => FindLatestSafeStart(plan.Schedule, time));
    }

    private static DateTimeOffset? FindLatestSafeStart(JobSchedule schedule, DateTimeOffset occurrence)
    {
        var interval = schedule.NextAfter(occurrence) - occurrence;
        TimeSpan?[] limits = [schedule.StartWindow, interval >= MinRecordedInterval ? interval : null];
        if (limits.Min() is not { } limit || limit > DateTimeOffset.MaxValue - occurrence)
            return null;

        var margin = limit / 2 < MaxStartMargin ? limit / 2 : MaxStartMargin;
        return occurrence.ToUniversalTime() + limit - margin;
    }
}
