using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>
/// Computes when a job is due by its schedule. A result is the timestamp at which the job is due, or
/// <see cref="long.MaxValue"/> for never, and for a cron schedule also the occurrence by the wall clock.
/// </summary>
internal readonly struct RunTimes(TimeProvider clock)
{
    /// <summary>Keeps the timestamp of a distant cron occurrence from overflowing.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromDays(3650);

    /// <summary>Computes a job's next regular run from the state that a leader recorded.</summary>
    /// <param name="schedule">The job's schedule.</param>
    /// <param name="state">The recorded state.</param>
    /// <param name="repeatsInterruptedRuns">Whether the caller repeats an interrupted run.</param>
    /// <param name="maxRetryDelay">The latest time at which the recorded retry of a manual job is due.</param>
    /// <param name="resumedAt">When the job was last resumed. Runs that were due earlier are skipped.</param>
    public (long At, DateTimeOffset? Occurrence) FromState(
        JobSchedule schedule,
        JobState state,
        bool repeatsInterruptedRuns,
        TimeSpan maxRetryDelay,
        DateTimeOffset? resumedAt)
    {
        var now = clock.GetUtcNow();
        // After an interrupted run, NextRun holds the time of the interruption rather than a planned time.
        var planned = state.Interrupted == 0 && state.Schedule == schedule.ToString() ? state.NextRun : null;
        var after = state.Interrupted > 0 && !repeatsInterruptedRuns && state.Schedule == schedule.ToString()
            ? state.LastRun ?? now
            : now;
        if (schedule.Expression is not null)
            return AtOccurrence(SkipMissed(planned ?? schedule.NextAfter(after)));
        // A job that another leader skipped may be able to run on this node.
        if (state.State is not ("waiting" or "failed"))
            planned = null;
        if (schedule.IsManual)
            return (SkipMissed(planned) is { } retry ? ToTimestamp(retry, maxRetryDelay) : long.MaxValue, null);
        if (schedule.Period is not { } period)
            return (state.Interrupted == 0 ? clock.GetTimestamp() : long.MaxValue, null);
        if (SkipMissed(planned ?? state.LastRun + period) is not { } due)
            return (clock.GetTimestamp(), null);
        // A due time far in the future, written by a node whose clock is ahead, delays the job by at most one period.
        return (ToTimestamp(due, period), null);

        // The time of a resume is capped, because it may come from a node whose clock is ahead.
        DateTimeOffset? SkipMissed(DateTimeOffset? due) => due is { } missed && resumedAt is { } resumed
            ? schedule.FirstRunFrom(missed, resumed < now ? resumed : now)
            : due;
    }

    /// <summary>
    /// Computes the run after one that is starting. A period is measured from when that run was due, so delays do not
    /// accumulate. If it started more than half a period late, the period is measured from its start, so runs are
    /// never less than half a period apart.
    /// </summary>
    public (long At, DateTimeOffset? Occurrence) AfterStart(
        JobSchedule schedule, long regularAt, long startedAt, DateTimeOffset now)
    {
        if (schedule.Expression is not null)
            return AtOccurrence(schedule.NextAfter(now));
        if (schedule.Period is not { } period)
            return (long.MaxValue, null);
        // A retry, catch-up or requested run is an extra run and does not shift the schedule.
        if (startedAt < regularAt)
            return (regularAt, null);
        var length = period.ToTicksOf(clock);
        return ((startedAt - regularAt < length / 2 ? regularAt : startedAt) + length, null);
    }

    public (long At, DateTimeOffset? Occurrence) AtOccurrence(DateTimeOffset? occurrence) =>
        (occurrence is { } time ? ToTimestamp(time, MaxWait) : long.MaxValue, occurrence);

    public DateTimeOffset? ToWallClock(long timestamp) => timestamp == long.MaxValue
        ? null
        : clock.GetUtcNow() +
            TimeSpan.FromSeconds((timestamp - clock.GetTimestamp()) / (double)clock.TimestampFrequency);

    private long ToTimestamp(DateTimeOffset time, TimeSpan maxDelay)
    {
        var remaining = time - clock.GetUtcNow();
        return clock.After(remaining < TimeSpan.Zero ? TimeSpan.Zero : remaining > maxDelay ? maxDelay : remaining);
    }
}
