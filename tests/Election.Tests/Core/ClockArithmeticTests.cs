using AspireElection.Timing;

namespace AspireElection.Tests.Core;

public sealed class ClockArithmeticTests
{
    [Fact]
    public void No_time_is_left_until_the_earliest_timestamp() =>
        Assert.Equal(TimeSpan.Zero, BootClock.Instance.Until(long.MinValue));
}
