namespace AspireElection.Tests.Faults.Harness;

/// <summary>
/// Measures the scheduling delay of this machine, so that load from other processes is not blamed on the election. A
/// thread sleeps for a few milliseconds at a time and records by how much it oversleeps.
/// </summary>
internal static class SchedulingDelay
{
    /// <summary>
    /// The most scheduling delay that is subtracted from a measured recovery time. If the delay was longer, the
    /// measurement is inconclusive and is repeated once. Without this cap, the load on the machine would weaken every
    /// time limit.
    /// </summary>
    public static readonly TimeSpan MaxAllowance = TimeSpan.FromMilliseconds(250);

    private const int MaxSamples = 100_000;

    /// <summary>A failover passes between processes more than once, and each hop is delayed separately.</summary>
    private const int Hops = 2;

    private static readonly TimeSpan s_sleepInterval = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan s_normalJitter = TimeSpan.FromMilliseconds(3);
    private static readonly Queue<(TimeSpan At, TimeSpan By)> s_delays = new();
    private static readonly Lazy<Thread> s_thread = new(() =>
    {
        var thread = new Thread(Watch) { IsBackground = true, Name = "scheduling delay" };
        thread.Start();
        return thread;
    });

    /// <summary>The fraction of time lost to scheduling delay since the oldest sample.</summary>
    public static double Share
    {
        get
        {
            lock (s_delays)
                return s_delays.Count == 0
                    ? 0
                    : s_delays.Sum(l => l.By.TotalSeconds) / (RunClock.Now - s_delays.Peek().At +
                        s_sleepInterval).TotalSeconds;
        }
    }

    public static void Start() => _ = s_thread.Value;

    /// <summary>
    /// Returns how much scheduling delay may be subtracted from the duration of a failover in the given interval.
    /// </summary>
    public static TimeSpan Allowance(TimeSpan from, TimeSpan to) =>
        Between(from, to) is var lost && lost < MaxAllowance ? lost : MaxAllowance;

    /// <summary>Returns how much scheduling delay a failover in the given interval may have suffered.</summary>
    public static TimeSpan Between(TimeSpan from, TimeSpan to)
    {
        lock (s_delays)
            return s_delays.Where(l => l.At >= from && l.At <= to + s_sleepInterval)
                .Aggregate(TimeSpan.Zero, (sum, l) => sum + l.By * Hops);
    }

    private static void Watch()
    {
        while (true)
        {
            var before = RunClock.Now;
            Thread.Sleep(s_sleepInterval);
            var late = RunClock.Now - before - s_sleepInterval;
            if (late <= s_normalJitter)
                continue;
            lock (s_delays)
            {
                s_delays.Enqueue((RunClock.Now, late));
                if (s_delays.Count > MaxSamples)
                    s_delays.Dequeue();
            }
        }
    }
}
