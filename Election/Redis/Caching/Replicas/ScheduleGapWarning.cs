using AspireElection.Jobs;

namespace AspireElection.Caching;

/// <summary>Warns once per schedule if configuration has replaced the period with one that outlasts MaxAge.</summary>
internal sealed class ScheduleGapWarning<T>(CacheContext<T> cache)
{
    /// <summary>A week of minutes, which reaches the nights and weekends of any such schedule.</summary>
    private const int MaxOccurrences = 7 * 24 * 60;

    private JobSchedule? _checked;

    private TimeSpan MaxAge => cache.Definition.MaxAge;

    public void Check()
    {
        if (cache.Job.Schedule is not { } schedule || schedule == _checked)
            return;

        _checked = schedule;
        if (HasGap(schedule))
            CacheLog.ScheduleHasGap(cache.Logger, cache.Election, cache.Name, schedule.ToString(), MaxAge);
    }

    private bool HasGap(JobSchedule schedule)
    {
        if (schedule.Expression is null)
            return schedule.Period is null || schedule.Period > MaxAge;

        var previous = cache.Clock.GetUtcNow();
        var end = previous.AddYears(2);
        for (var count = 0; count < MaxOccurrences && previous < end; count++)
        {
            if (schedule.NextAfter(previous) is not { } next || next - previous > MaxAge)
                return true;

            previous = next;
        }

        return false;
    }
}
