namespace AspireElection.Stores.Redis;

/// <summary>What the server's clock shows at most, in µs since 1970. No trust depends on it: it only lets the server drop what nobody waits for any more.</summary>
internal sealed class ServerClock(TimeProvider clock)
{
    private long _ahead;

    /// <summary>It showed no more than that when it served a request.</summary>
    public void Hear(long microseconds, long sentAt) => Volatile.Write(ref _ahead, microseconds - (long)clock.GetElapsedTime(0, sentAt).TotalMicroseconds);

    /// <summary>Some time after a timestamp; 0 before it was heard.</summary>
    public long At(long timestamp, TimeSpan after) =>
        Volatile.Read(ref _ahead) is not 0 and var ahead ? ahead + (long)(clock.GetElapsedTime(0, timestamp) + after).TotalMicroseconds : 0;
}
