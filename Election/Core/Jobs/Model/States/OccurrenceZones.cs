using static System.FormattableString;

namespace AspireElection.Jobs;

/// <summary>Finds the time zones in which the occurrences in a job's or partition's record were due.</summary>
internal sealed class OccurrenceZones(JobRecord record)
{
    private readonly JobSchedule? _schedule = JobSchedule.ParseCron(record.State?.Schedule);

    /// <summary>Returns a zone for an offset whose place is not recorded. Its ID is like <c>UTC+09:00</c>.</summary>
    public static TimeZoneInfo OfOffset(DateTimeOffset time) => time.Offset == TimeSpan.Zero
        ? TimeZoneInfo.Utc
        : TimeZoneInfo.CreateCustomTimeZone(Invariant($"UTC{time:zzz}"), time.Offset, null, null);

    public TimeZoneInfo Of(OccurrenceRange range)
    {
        var first = range.ToLocal(range.First);
        var zone = JobSchedule.ParseCron(range.Schedule)?.Zone;
        return zone?.GetUtcOffset(first) == first.Offset ? zone : OfRecorded(first);
    }

    /// <summary>Returns the zone of a scheduled time, which must have the offset with which it is recorded.</summary>
    public TimeZoneInfo Of(DateTimeOffset time) =>
        record.Backlog.Find(time) is { } range ? Of(range) : OfRecorded(time);

    private TimeZoneInfo OfRecorded(DateTimeOffset time)
    {
        if (_schedule?.Zone is not { } current)
            return record.State?.HasCronSchedule == true ? OfOffset(time) : TimeZoneInfo.Utc;

        var isTimeOfRequest = time.Ticks % TimeSpan.TicksPerSecond != 0;
        // An earlier release records some occurrences in UTC.
        var isCurrentInUtc = time.Offset == TimeSpan.Zero && _schedule.HasOccurrenceAt(time);
        var isInCurrentZone = current.GetUtcOffset(time) == time.Offset || isCurrentInUtc || isTimeOfRequest;
        return isInCurrentZone ? current : OfOffset(time);
    }
}
