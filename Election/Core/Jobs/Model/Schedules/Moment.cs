namespace AspireElection.Jobs;

/// <summary>One reading of the wall clock and of the monotonic clock.</summary>
internal readonly record struct Moment(DateTimeOffset Wall, TimeSpan Uptime)
{
    /// <summary>A stored time that is further ahead than this comes from a wrong clock.</summary>
    public static readonly TimeSpan MaxClockSkew = TimeSpan.FromMinutes(5);

    /// <summary>Keeps any delay or period from overflowing a date.</summary>
    private static readonly TimeSpan MaxDelay = TimeSpan.FromDays(36500);

    /// <summary>The conversion is exact, because a test's clock may advance to exactly a due time.</summary>
    public static Moment Of(TimeProvider clock) => new(
        Uptime: TimeSpan.FromTicks(
            (long)((Int128)clock.GetTimestamp() * TimeSpan.TicksPerSecond / clock.TimestampFrequency)),
        Wall: clock.GetUtcNow());

    /// <summary>Returns a due time that adjustments of the wall clock do not move.</summary>
    public DueTime After(TimeSpan delay) => delay > MaxDelay ? After(MaxDelay) : new(Wall + delay, Uptime + delay);

    /// <summary>Converts a stored time. It is limited, because the clock that wrote it may be ahead.</summary>
    public DueTime? At(DateTimeOffset? time, TimeSpan limit)
    {
        if (time is null)
            return null;

        var delay = time.Value - Wall;
        return After(delay < limit ? delay : limit);
    }

    /// <summary>Returns the time that is left, which is negative if it has passed.</summary>
    public TimeSpan Until(DueTime due) => due.Uptime - Uptime ?? due.Wall - Wall;

    public bool HasReached(DueTime? due) => due is { } time && Until(time) <= TimeSpan.Zero;

    /// <summary>Returns the clock's timestamp at a due time, or <see cref="long.MaxValue"/> for never.</summary>
    public long ToTimestamp(DueTime? due, TimeProvider clock) => due is { } time
        ? long.CreateSaturating(
            (((Int128)(Uptime + Until(time)).Ticks * clock.TimestampFrequency) + TimeSpan.TicksPerSecond - 1) /
            TimeSpan.TicksPerSecond)
        : long.MaxValue;
}

/// <summary>The time at which something is due.</summary>
/// <param name="Wall">The time by the wall clock, which is what other nodes read.</param>
/// <param name="Uptime">The time by the monotonic clock, or null for a cron occurrence.</param>
internal readonly record struct DueTime(DateTimeOffset Wall, TimeSpan? Uptime = null);
