using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection;

/// <summary>
/// Makes a leader renew immediately after a clock jump, because the pause that made the clocks diverge may have
/// outlasted the lease.
/// </summary>
internal sealed class ClockJumpWatch(ElectionContext context, LeaderLoop term) : IClockJumpListener
{
    private TimeSpan _offset = Ticker.Of(context.Clock).ClockJumps.Offset;
    private long _unreportedTicks;

    private ClockJumpDetector Detector => Ticker.Of(context.Clock).ClockJumps;

    private TimeSpan Tolerance =>
        context.Times.Margin > context.Times.ClockCheckInterval
            ? context.Times.Margin
            : context.Times.ClockCheckInterval;

    public void Start()
    {
        Detector.Add(this);
        // The clock may have jumped since the lease was granted.
        OnClockJumped(Detector.Offset);
    }

    public void Stop() => Detector.Remove(this);

    public void OnClockJumped(TimeSpan offset)
    {
        var jump = offset - _offset;
        if (jump.Duration() <= Tolerance)
            return;

        _offset = offset;
        Interlocked.Exchange(ref _unreportedTicks, jump.Ticks);
        term.Doubt();
    }

    /// <summary>Reports the last jump. The leader loop calls this, so that no logger delays the detector.</summary>
    public void ReportJump()
    {
        var ticks = Interlocked.Exchange(ref _unreportedTicks, 0);
        if (ticks == 0)
            return;

        context.Telemetry.ClockJumped();
        ElectionLog.ClockJumped(context.Logger, TimeSpan.FromTicks(ticks).TotalSeconds);
    }
}
