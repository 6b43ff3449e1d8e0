using System.Globalization;

namespace AspireElection.Tests.Page;

/// <summary>A clock that is fixed at 14:10:00 UTC.</summary>
internal sealed class FixedClock : TimeProvider
{
    public static readonly DateTimeOffset Now = new(2026, 11, 21, 14, 10, 0, TimeSpan.Zero);

    public override DateTimeOffset GetUtcNow() => Now;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => TimeSpan.TicksPerHour;

    /// <summary>Returns a time of day on the clock's date.</summary>
    public static DateTimeOffset At(string time) =>
        new(Now.Date + TimeSpan.Parse(time, CultureInfo.InvariantCulture), TimeSpan.Zero);
}
