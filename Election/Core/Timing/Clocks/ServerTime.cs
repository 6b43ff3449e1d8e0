namespace AspireElection.Timing;

/// <summary>
/// Estimates a server's time from readings that are accurate to a second, such as the <c>Date</c> header. The local
/// clock supplies the fraction, so the error stays below a second even if the local clock is wrong.
/// </summary>
internal sealed class ServerTime(TimeProvider clock)
{
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private DateTimeOffset? _second;
    private long _receivedAt;
    private long _refreshAt = long.MinValue;

    /// <summary>
    /// Whether the estimate of the server's time is missing or stale, for a store whose regular responses carry no
    /// date.
    /// </summary>
    public bool IsDue => clock.GetTimestamp() >= Volatile.Read(ref _refreshAt);

    public DateTimeOffset Now
    {
        get
        {
            var own = clock.GetUtcNow();
            lock (_gate)
            {
                if (_second is not { } second)
                    return own;
                var earliest = second + clock.GetElapsedTime(_receivedAt);
                var latest = earliest + TimeSpan.FromSeconds(1);
                if (own < earliest)
                    return earliest;
                if (own > latest)
                    return latest;
                return own;
            }
        }
    }

    public long Microseconds => (Now - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;

    /// <summary>Records the date of a response, or null if it had none.</summary>
    public void Record(DateTimeOffset? date)
    {
        Volatile.Write(ref _refreshAt, clock.After(date is null ? RetryInterval : RefreshInterval));
        if (date is not { } second)
            return;
        lock (_gate)
            (_second, _receivedAt) = (second, clock.GetTimestamp());
    }
}
