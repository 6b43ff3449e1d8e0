using AspireElection.Tests.Simulation;
using AspireElection.Timing;

namespace AspireElection.Tests.Core;

public sealed class TrustWindowTests
{
    private readonly SimulatedClock _clock = new();

    [Fact]
    public void The_trust_window_is_open_before_its_end_and_closed_at_its_end()
    {
        var window = new TrustWindow(_clock, 100);
        _clock.MoveTo(99);
        Assert.True(window.IsOpen);
        _clock.MoveTo(100);
        Assert.False(window.IsOpen);
    }

    [Fact]
    public void A_trust_window_that_was_observed_closed_cannot_be_reopened()
    {
        var window = new TrustWindow(_clock, 100);
        _clock.MoveTo(100);
        Assert.False(window.IsOpen);
        Assert.False(window.Extend(200));
        Assert.False(window.IsOpen);
    }

    [Fact]
    public void Extending_an_expired_trust_window_fails_even_if_the_expiry_was_not_observed()
    {
        var window = new TrustWindow(_clock, 100);
        _clock.MoveTo(150);
        Assert.False(window.Extend(200));
        Assert.False(window.IsOpen);
    }

    [Fact]
    public void A_late_response_to_an_earlier_renewal_does_not_shorten_the_trust_window()
    {
        var window = new TrustWindow(_clock, 200);
        Assert.True(window.Extend(150));
        Assert.Equal(200, window.Until);
    }

    [Fact]
    public void EndedAt_is_when_the_trust_window_closed_or_expired_and_not_when_that_was_detected()
    {
        var closed = new TrustWindow(_clock, 100);
        var expired = new TrustWindow(_clock, 100);
        Assert.Null(expired.EndedAt);
        _clock.MoveTo(50);
        closed.Close();
        _clock.MoveTo(150);
        expired.Close();
        closed.Close();
        Assert.Equal(50, closed.EndedAt);
        Assert.Equal(100, expired.EndedAt);
        Assert.Equal(long.MinValue, expired.Until);
    }

    [Fact]
    public void Checking_whether_the_trust_window_is_open_does_not_allocate()
    {
        var window = new TrustWindow(BootClock.Instance, long.MaxValue);
        _ = window.IsOpen;
        var before = GC.GetAllocatedBytesForCurrentThread();
        for (var i = 0; i < 1_000; i++)
            _ = window.IsOpen;
        Assert.Equal(0, GC.GetAllocatedBytesForCurrentThread() - before);
    }
}
