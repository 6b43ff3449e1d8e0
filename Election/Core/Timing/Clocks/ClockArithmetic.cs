namespace AspireElection.Timing;

/// <summary>Converts between durations and the timestamps of a <see cref="TimeProvider"/>.</summary>
internal static class ClockArithmetic
{
    public static long ToTicksOf(this TimeSpan duration, TimeProvider clock) =>
        (long)(duration.TotalSeconds * clock.TimestampFrequency);

    public static long After(this TimeProvider clock, TimeSpan duration) =>
        clock.GetTimestamp() + duration.ToTicksOf(clock);

    /// <summary>Returns the time until <paramref name="timestamp"/>, or zero if it has passed.</summary>
    public static TimeSpan Until(this TimeProvider clock, long timestamp)
    {
        var (now, frequency) = (clock.GetTimestamp(), (double)clock.TimestampFrequency);
        return timestamp <= now ? TimeSpan.Zero : TimeSpan.FromSeconds((timestamp - now) / frequency);
    }

    /// <summary>
    /// Rounds up to whole milliseconds. Timers round down, so a wait for less than one would spin until it is due.
    /// </summary>
    public static TimeSpan ForTimer(this TimeSpan duration) =>
        TimeSpan.FromMilliseconds(Math.Ceiling(duration.TotalMilliseconds));
}
