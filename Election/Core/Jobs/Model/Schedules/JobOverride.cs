using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>The configuration of one job, which takes precedence over its code.</summary>
/// <param name="IsDisabled">Whether the job must not run.</param>
/// <param name="Schedule">A cron expression, an interval or <c>manual</c>. Null keeps the job's schedule.</param>
/// <param name="TimeZone">The time zone of a cron expression. Null keeps the job's time zone.</param>
internal sealed record JobOverride(bool IsDisabled, string? Schedule, string? TimeZone)
{
    public const string AllowedSchedules = "a cron expression such as '0 2 * * *', an interval such as 15m, or manual";

    private const string IntervalPrefix = JobSchedule.PeriodPrefix;

    public static readonly TimeSpan MaxInterval = TimeSpan.FromDays(366);

    public static JobOverride None { get; } = new(false, null, null);

    /// <summary>How long a success may be missing before the job is overdue. Null for the default.</summary>
    public TimeSpan? GracePeriod { get; init; }

    /// <summary>See <see cref="JobSchedule.StartWithin"/>. Null keeps the job's window.</summary>
    public TimeSpan? StartWithin { get; init; }

    /// <summary>See <see cref="JobSchedule.MatchBothDays"/>. Null keeps the job's choice.</summary>
    public bool? MatchBothDays { get; init; }

    /// <summary>Returns the schedule that is in effect. A run-once job keeps its own.</summary>
    /// <exception cref="ArgumentException">That schedule or its time zone is invalid.</exception>
    public JobSchedule ApplyTo(JobSchedule schedule)
    {
        var effective = ApplyTimes(schedule);
        if (effective.Expression is not { } expression)
            return effective;

        // The choice in the job's code says nothing about an expression that replaces its own.
        var matchesBothDays = MatchBothDays ?? (schedule.MatchesBothDays && expression == schedule.Expression);
        if (!matchesBothDays && CronDialects.CheckDayFields(expression) is { } problem)
            throw new ArgumentException(problem);

        if (schedule.OwesOccurrences && StartWithin is not null)
            throw new ArgumentException(JobSchedule.WindowConflict);

        return effective with
        {
            StartWindow = StartWithin ?? schedule.StartWindow,
            MatchesBothDays = matchesBothDays,
            OwesOccurrences = schedule.OwesOccurrences,
        };
    }

    private JobSchedule ApplyTimes(JobSchedule schedule)
    {
        if ((Schedule ?? TimeZone) is null || schedule.Version is not null)
            return schedule;
        if (string.Equals(Schedule, JobSchedule.Manual.ToString(), StringComparison.OrdinalIgnoreCase))
            return JobSchedule.Manual;
        if (Schedule is not null && ParseInterval(Schedule) is { } interval)
            return JobSchedule.Every(interval);
        return (Schedule ?? schedule.Expression) is { } expression
            ? JobSchedule.Cron(expression, TimeZone ?? schedule.Zone?.Id ?? "UTC")
            : schedule;
    }

    /// <summary>Also accepts <c>every 15s</c>, which is how the election page shows an interval.</summary>
    private static TimeSpan? ParseInterval(string text)
    {
        if (text.StartsWith(IntervalPrefix, StringComparison.OrdinalIgnoreCase))
            text = text[IntervalPrefix.Length..];

        var interval = DurationText.ParseUpTo(text, MaxInterval);
        return interval > TimeSpan.Zero ? interval : null;
    }
}
