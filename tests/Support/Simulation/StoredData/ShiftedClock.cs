using AspireElection.Timing;

namespace AspireElection.Tests.StoredData;

/// <summary>A running clock that begins at <paramref name="start"/>, with the stores' timestamps.</summary>
internal sealed class ShiftedClock(DateTimeOffset start) : TimeProvider
{
    private readonly long _createdAt = BootClock.Instance.GetTimestamp();

    public override long TimestampFrequency => BootClock.Instance.TimestampFrequency;

    public override long GetTimestamp() => BootClock.Instance.GetTimestamp();

    public override DateTimeOffset GetUtcNow() => start + GetElapsedTime(_createdAt);
}
