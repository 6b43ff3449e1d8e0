namespace AspireElection.Stores.Postgres;

/// <summary>
/// Follows the server's wall clock with this node's monotonic one. A forward step of the server's clock makes earlier
/// renewals look older than they are, so it is ignored until their leases have expired. Times are in microseconds.
/// </summary>
internal sealed class ServerClock(TimeProvider clock)
{
    private readonly Lock _gate = new();
    private readonly long _origin = clock.GetTimestamp();
    private TimeSpan _longestLease;

    // The server's time minus this node's, as far as it is trusted.
    private long? _offset;
    private Advance? _advance;

    /// <summary>The time that the server's clock shows unless it has recently stepped forward.</summary>
    public long TrustedTime
    {
        get
        {
            lock (_gate)
                return (_offset + ToMicroseconds(clock.GetTimestamp())) ?? long.MaxValue;
        }
    }

    /// <summary>Records the time in a response that has just arrived.</summary>
    /// <param name="serverTime">The time that the server read.</param>
    /// <param name="sentAt">The timestamp at which the request was sent.</param>
    /// <param name="leaseDuration">The duration of a lease whose expiry depends on the server's clock.</param>
    public void Record(long serverTime, long sentAt, TimeSpan leaseDuration)
    {
        var now = clock.GetTimestamp();
        var minOffset = serverTime - ToMicroseconds(now);
        var maxOffset = serverTime - ToMicroseconds(sentAt);
        lock (_gate)
        {
            if (leaseDuration > _longestLease)
                _longestLease = leaseDuration;

            if (minOffset > _offset)
            {
                RecordAdvance(minOffset, now);
                return;
            }

            _advance = null;
            // A slow response also has a low minimum, so only its maximum proves that the clock has gone back.
            if (_offset is null || maxOffset < _offset)
                _offset = minOffset;
        }
    }

    private void RecordAdvance(long offset, long now)
    {
        _advance = new(Math.Min(offset, _advance?.Offset ?? offset), _advance?.SeenAt ?? now);
        if (clock.GetElapsedTime(_advance.SeenAt, now) < _longestLease)
            return;

        _offset = _advance.Offset;
        _advance = new(offset, now);
    }

    private long ToMicroseconds(long timestamp) =>
        clock.GetElapsedTime(_origin, timestamp).Ticks / TimeSpan.TicksPerMicrosecond;

    /// <summary>An offset above the trusted one, which every response has shown since a timestamp.</summary>
    private sealed record Advance(long Offset, long SeenAt);
}
