using AspireElection.Timing;

namespace AspireElection.Stores;

/// <summary>
/// Simulates the clock of another process: its timestamps have a different origin and its wall clock is offset.
/// </summary>
internal sealed class OffsetClock(TimeSpan timestamps, TimeSpan wall) : TimeProvider
{
    public override long TimestampFrequency => BootClock.Instance.TimestampFrequency;

    public override long GetTimestamp() => BootClock.Instance.After(timestamps);

    public override DateTimeOffset GetUtcNow() => BootClock.Instance.GetUtcNow() + wall;
}
