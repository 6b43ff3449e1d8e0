namespace AspireElection.Tests.Histories;

/// <summary>
/// The longest delays that polling causes on a record store, in ticks of true time on the slowest clock. They restate
/// the library's schedule instead of calling it, so that a mutant of the schedule does not move them.
/// </summary>
internal sealed class PollingBounds
{
    private const long Millisecond = TimeSpan.TicksPerMillisecond;

    public PollingBounds(Plan plan)
    {
        var (lease, slowest) = (plan.LeaseDuration.Ticks, plan.Nodes.Min(node => node.Rate));
        var retry = Math.Min(lease / 5, 2000 * Millisecond);
        var grace = Math.Min(lease / 4, 250 * Millisecond);
        var first = Math.Min(plan.PollPeriod.Ticks, retry);
        var timeout = Math.Clamp(lease * 3 / 10, 1000 * Millisecond, 5000 * Millisecond);

        // A message takes up to 1.25 times the base latency. A timer is rounded up to 1 ms and fires up to 1 ms late.
        var roundTrip = plan.BaseLatency * 5 / 2;
        var timer = InTrueTime(2 * Millisecond) + Millisecond;
        Read = InTrueTime(50 * Millisecond) + timer + roundTrip;
        FirstPoll = InTrueTime(first) + timer + Read;
        SlowPoll = InTrueTime(retry) + timer + Read;
        Reservation = InTrueTime(Math.Min(4 * plan.PollPeriod.Ticks, retry) + grace);
        Slots = InTrueTime(3 * (first + (grace / 5))) + timer;
        Write = roundTrip + ((plan.Nodes.Count - 1) * (Read + roundTrip));
        Stall = InTrueTime(Math.Max(timeout, plan.HasServerTime ? 5000 * Millisecond : 0) + (1150 * Millisecond));

        long InTrueTime(long ticks) => (long)(ticks / slowest);
    }

    /// <summary>One read, which may wait 50 ms for its batch.</summary>
    public long Read { get; }

    /// <summary>Until a candidate that knows that it is next has seen a change.</summary>
    public long FirstPoll { get; }

    /// <summary>Until every node has seen a change.</summary>
    public long SlowPoll { get; }

    /// <summary>How long a candidate respects a reservation for another one.</summary>
    public long Reservation { get; }

    /// <summary>How long a candidate waits for those ahead of it, of which it counts at most three.</summary>
    public long Slots { get; }

    /// <summary>A write that conflicts once with each other node, and reads the record after each conflict.</summary>
    public long Write { get; }

    /// <summary>
    /// How long a request that was lost during a fault can delay a campaign after it: its timeout, 150 ms for its batch
    /// and the adapter's error, and 1 s for a withdrawal or the backoff after a conflict.
    /// </summary>
    public long Stall { get; }
}
