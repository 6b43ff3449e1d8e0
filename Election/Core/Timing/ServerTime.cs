namespace AspireElection.Timing;

/// <summary>
/// Estimates a server's time from the <c>Date</c> header of its responses. The header has a resolution of one second,
/// and the local clock supplies the fraction, so the error stays below a second even if the local clock is wrong.
/// </summary>
internal sealed class ServerTime(TimeProvider clock)
{
    private static readonly TimeSpan Lasts = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan Pause = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private DateTimeOffset? _second;
    private long _heardAt;
    private long _askAt = long.MinValue;

    /// <summary>Whether the estimate is missing or stale, for a store whose regular responses carry no date.</summary>
    public bool IsDue => clock.GetTimestamp() >= Volatile.Read(ref _askAt);

    public DateTimeOffset Now
    {
        get
        {
            var own = clock.GetUtcNow();
            lock (_gate)
            {
                if (_second is not { } second)
                    return own;
                var earliest = second + clock.GetElapsedTime(_heardAt);
                var latest = earliest + TimeSpan.FromSeconds(1);
                return own < earliest ? earliest : own > latest ? latest : own;
            }
        }
    }

    public long Microseconds => (Now - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;

    /// <summary>Records the date of a response, or null if it had none.</summary>
    public void Hear(DateTimeOffset? date)
    {
        Volatile.Write(ref _askAt, clock.After(date is null ? Pause : Lasts));
        if (date is not { } second)
            return;
        lock (_gate)
            (_second, _heardAt) = (second, clock.GetTimestamp());
    }
}
