using AspireElection.Timing;

namespace AspireElection.Tests.Stores;

/// <summary>
/// Simulates the clock of another process: its timestamps have a different origin and its wall clock is offset.
/// </summary>
internal sealed class OffsetClock(TimeSpan timestampOffset, TimeSpan wallOffset) : TimeProvider
{
    public override long TimestampFrequency => BootClock.Instance.TimestampFrequency;

    public override long GetTimestamp() => BootClock.Instance.After(timestampOffset);

    public override DateTimeOffset GetUtcNow() => BootClock.Instance.GetUtcNow() + wallOffset;
}
