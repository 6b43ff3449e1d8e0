using Cronos;

namespace AspireElection.Jobs;

/// <summary>
/// Finds the occurrences of a cron expression in a time zone. Cronos only matches local times, and the changes of the
/// offset are resolved here: Cronos assumes that daylight saving time is ahead of standard time, which is false in the
/// data for Ireland and Morocco.
/// </summary>
/// <param name="Expression">A normalized expression. An invalid one throws <see cref="CronFormatException"/>.</param>
/// <param name="Zone">The time zone.</param>
internal sealed record ZonedCron(string Expression, TimeZoneInfo Zone)
{
    /// <summary>A zone changes its offset at most once within this time, and by less than it.</summary>
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan[] Units = [Day, TimeSpan.FromHours(1), TimeSpan.FromMinutes(1)];

    /// <summary>Leaves room to subtract a day and an offset.</summary>
    private static readonly DateTime Earliest = DateTime.SpecifyKind(DateTime.MinValue.AddDays(2), DateTimeKind.Utc);

    private readonly CronExpression _cron = CronSyntax.Parse(Expression);
    private readonly bool _isInterval = CronSyntax.IsInterval(Expression);

    /// <summary>Returns an occurrence that is strictly later than the given time, or null if there is none.</summary>
    public DateTimeOffset? NextAfter(DateTimeOffset time)
    {
        // Every iteration moves this time forward, and no occurrence lies between the given time and it.
        var from = Max(FloorToSecond(time.UtcDateTime), Earliest);
        while (true)
        {
            var offset = Zone.GetUtcOffset(from);
            var start = from + Second;
            if (FindMatch(start + offset) is not { } local)
                return null;

            var candidate = local - offset;
            var horizon = candidate - from > Day ? from + Day : candidate;
            if (Zone.GetUtcOffset(horizon) != offset)
            {
                from = FindChange(from, horizon);
                if (IsDueAtChange(from, offset))
                    return ToLocalAtChange(from, offset);
            }
            else if (horizon < candidate)
            {
                // No local time matches before the candidate, so only a change within its last day can affect it.
                from = Max(horizon, candidate - Day);
            }
            else if (IsDue(candidate))
            {
                return ToLocal(candidate);
            }
            else
            {
                from = candidate;
            }
        }
    }

    /// <summary>Returns the first occurrence from a local date on, or null if there is none.</summary>
    public DateTimeOffset? FirstOnOrAfter(DateTime date)
    {
        // No zone is a day ahead of UTC.
        var next = NextAfter(new DateTimeOffset((date - Day).Ticks, TimeSpan.Zero));
        while (next?.Date < date)
            next = NextAfter(next.Value);

        return next;
    }

    /// <summary>Counts the occurrences after one time, through another, in a time that grows with the days.</summary>
    /// <remarks>Days, hours and minutes with any occurrence have equally many, unless the offset changes.</remarks>
    public long CountAfter(DateTimeOffset after, DateTimeOffset through)
    {
        var perUnit = new long?[Units.Length];
        return CountUnits(after, through, level: 0);

        long CountUnits(DateTimeOffset from, DateTimeOffset to, int level)
        {
            long count = 0;
            while (NextAfter(from) is { } next && next <= to)
            {
                if (level == Units.Length)
                {
                    (count, from) = (count + 1, next);
                    continue;
                }

                var before = next.AddTicks(-(next.Ticks % Units[level].Ticks) - 1);
                var last = before + Units[level];
                var isWhole = before >= from && last <= to
                    && Zone.GetUtcOffset(before - Day) == Zone.GetUtcOffset(last);
                count += isWhole
                    ? perUnit[level] ??= CountUnits(before, last, level + 1)
                    : CountUnits(from, last < to ? last : to, level + 1);
                from = last;
            }

            return count;
        }
    }

    private static DateTime Max(DateTime first, DateTime second) => first > second ? first : second;

    private static DateTime FloorToSecond(DateTime time) => time.AddTicks(-(time.Ticks % TimeSpan.TicksPerSecond));

    /// <summary>Returns the first match at or after a local time, which is passed as UTC to hide the zone.</summary>
    private DateTime? FindMatch(DateTime local)
    {
        var match = _cron.GetNextOccurrence(local, inclusive: true);
        // An earlier time would make this class, and every caller that steps through occurrences, loop forever.
        return match < local
            ? throw new InvalidOperationException(
                $"Cronos returned {match:s} as the first match of '{Expression}' from {local:s}. Update Cronos.")
            : match;
    }

    /// <summary>Returns the first second that no longer has the offset of the earlier time.</summary>
    private DateTime FindChange(DateTime before, DateTime after)
    {
        var offset = Zone.GetUtcOffset(before);
        while (after - before > Second)
        {
            var middle = FloorToSecond(before + ((after - before) / 2));
            if (Zone.GetUtcOffset(middle) == offset)
                before = middle;
            else
                after = middle;
        }

        return after;
    }

    /// <summary>The local times that a change skips are due at the change.</summary>
    private bool IsDueAtChange(DateTime change, TimeSpan previousOffset)
    {
        var offset = Zone.GetUtcOffset(change);
        var firstLocal = change + (previousOffset < offset ? previousOffset : offset);
        return FindMatch(firstLocal) <= change + offset && IsDue(change);
    }

    /// <summary>Whether a matching time is due. Only an interval is due again in a repeated hour.</summary>
    private bool IsDue(DateTime time)
    {
        if (_isInterval)
            return true;

        var previousOffset = Zone.GetUtcOffset(time - Day);
        var setBack = previousOffset - Zone.GetUtcOffset(time);
        var isRepeated = setBack > TimeSpan.Zero && Zone.GetUtcOffset(time - setBack) == previousOffset;
        return !isRepeated;
    }

    /// <summary>A fixed time that is skipped before midnight keeps the earlier offset, and so its date.</summary>
    private DateTimeOffset ToLocalAtChange(DateTime change, TimeSpan previousOffset)
    {
        var local = ToLocal(change);
        var isOfEarlierDate = !_isInterval && FindMatch(change + previousOffset)?.Date < local.Date;
        return isOfEarlierDate && previousOffset < local.Offset ? local.ToOffset(previousOffset) : local;
    }

    private DateTimeOffset ToLocal(DateTime time) => new DateTimeOffset(time).ToOffset(Zone.GetUtcOffset(time));
}
