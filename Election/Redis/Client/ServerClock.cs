namespace AspireElection.Stores.Redis;

/// <summary>
/// Estimates an upper bound of the server's clock, in microseconds since the Unix epoch. Safety does not depend on it:
/// it only lets the server drop requests that the client has stopped waiting for.
/// </summary>
internal sealed class ServerClock(TimeProvider clock)
{
    private long _offset;

    /// <summary>Records the time that the server reported for a request that was sent at the given timestamp.</summary>
    public void Update(long microseconds, long sentAt) =>
        Volatile.Write(ref _offset, microseconds - (long)clock.GetElapsedTime(0, sentAt).TotalMicroseconds);

    /// <summary>Returns the server time at an interval after a local timestamp, or 0 if it is not yet known.</summary>
    public long At(long timestamp, TimeSpan after) =>
        Volatile.Read(ref _offset) is not 0 and var offset
            ? offset + (long)(clock.GetElapsedTime(0, timestamp) + after).TotalMicroseconds
            : 0;
}
