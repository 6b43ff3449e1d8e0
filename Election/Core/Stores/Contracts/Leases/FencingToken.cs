namespace AspireElection;

/// <summary>Generates the fencing tokens by which every store numbers its terms.</summary>
public static class FencingToken
{
    /// <summary>
    /// The largest fencing token. Integers below 2^53 are exact as doubles, which Lua in Redis and JSON in a browser
    /// use.
    /// </summary>
    public const long Max = (1L << 53) - 1;

    /// <summary>
    /// The year 2100 in microseconds. A later clock value is wrong, and using it once would permanently leave too few
    /// fencing tokens.
    /// </summary>
    private const long MaxClockMicroseconds = 4_102_444_800_000_000;

    /// <summary>
    /// Computes the next fencing token. It is greater than both the stored token and the highest token that the
    /// candidate has seen, and at least the server's time in microseconds, so tokens keep increasing even if the store
    /// loses its data.
    /// </summary>
    /// <param name="stored">The last fencing token in the store, or 0 if there is none.</param>
    /// <param name="seen">The highest fencing token that the candidate has seen, or 0 if there is none.</param>
    /// <param name="microseconds">
    /// The store server's time in microseconds since 1970. Ignored if it is after the year 2100.
    /// </param>
    /// <returns>
    /// The next fencing token, which is at least 1 if no argument is negative. It is not checked against
    /// <see cref="Max"/>.
    /// </returns>
    public static long Next(long stored, long seen, long microseconds) =>
        Math.Max(Math.Max(stored, seen) + 1, microseconds > MaxClockMicroseconds ? 0 : microseconds);

    /// <summary>Returns the store's time at which a token was granted. Without a clock, that is in 1970.</summary>
    internal static DateTimeOffset? TimeOf(long token) => token is > 0 and <= MaxClockMicroseconds
        ? DateTimeOffset.UnixEpoch.AddTicks(token * TimeSpan.TicksPerMicrosecond)
        : null;

    internal static long NextAt(long stored, long seen, DateTimeOffset now) =>
        Next(stored, seen, (now - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond);
}
