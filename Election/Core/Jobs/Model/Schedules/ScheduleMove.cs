namespace AspireElection.Jobs;

/// <summary>Recognizes an edit that moves the next occurrence of a cron schedule into the past.</summary>
internal static class ScheduleMove
{
    /// <summary>The longest time between two occurrences, which is that between two leap days.</summary>
    private static readonly TimeSpan MaxInterval = TimeSpan.FromDays(366 * 8);

    /// <summary>Returns the past occurrence of the edited schedule that replaces a planned one, or null.</summary>
    /// <param name="previous">The cron schedule before the edit.</param>
    /// <param name="edited">The schedule after the edit.</param>
    /// <param name="planned">The next occurrence of the previous schedule.</param>
    /// <param name="now">The time of the edit.</param>
    public static DateTimeOffset? FindPassedOccurrence(
        JobSchedule previous, JobSchedule edited, DateTimeOffset planned, DateTimeOffset now)
    {
        if (edited.Expression is null || edited.NextAfter(now) <= planned)
            return null;

        var last = previous.LatestDue(planned - MaxInterval, planned.AddTicks(-1));
        var periodStart = FindPeriodStart(last, planned, previous.Zone ?? TimeZoneInfo.Utc);
        var first = edited.NextAfter(periodStart.AddTicks(-1));
        return first <= now ? edited.LatestDue(first.Value, now) : null;
    }

    /// <summary>
    /// A time belongs to the planned occurrence if it is closer to it than to the last one, or if it is in the same
    /// hour, day, week, month or year and the last one is not.
    /// </summary>
    private static DateTimeOffset FindPeriodStart(DateTimeOffset last, DateTimeOffset planned, TimeZoneInfo zone)
    {
        var local = TimeZoneInfo.ConvertTime(planned, zone);
        var day = local.Date;
        var daysSinceMonday = ((int)day.DayOfWeek + 6) % 7;
        DateTime[] calendarStarts =
        [
            day.AddHours(local.Hour), day, day.AddDays(-daysSinceMonday), day.AddDays(1 - day.Day),
            day.AddDays(1 - day.DayOfYear),
        ];
        var middle = last + ((planned - last) / 2);
        return calendarStarts.Select(start => new DateTimeOffset(start, zone.GetUtcOffset(start)))
            .Where(start => start > last)
            .Append(middle)
            .Min();
    }
}
