namespace AspireElection.Faults.Harness;

/// <summary>
/// Measures the scheduling delay of this machine, so that load from other processes is not blamed on the election. A
/// thread sleeps for a few milliseconds at a time and records by how much it oversleeps.
/// </summary>
internal static class Lateness
{
    /// <summary>
    /// The most that is subtracted from a measurement. If the delay was longer, the measurement is inconclusive and is
    /// repeated once. Without this limit, the load on the machine would weaken every bound.
    /// </summary>
    public static readonly TimeSpan Most = TimeSpan.FromMilliseconds(250);

    private const int Kept = 100_000;

    /// <summary>A failover passes between processes more than once, and each hop is delayed separately.</summary>
    private const int Steps = 2;

    private static readonly TimeSpan s_nap = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan s_usual = TimeSpan.FromMilliseconds(3);
    private static readonly Queue<(TimeSpan At, TimeSpan By)> s_late = new();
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
            lock (s_late)
                return s_late.Count == 0 ? 0 : s_late.Sum(l => l.By.TotalSeconds) / (RunClock.Now - s_late.Peek().At + s_nap).TotalSeconds;
        }
    }

    public static void Begin() => _ = s_thread.Value;

    /// <summary>Returns how much may be subtracted from a failover in the given interval.</summary>
    public static TimeSpan Excused(TimeSpan from, TimeSpan to) => Between(from, to) is var lost && lost < Most ? lost : Most;

    /// <summary>Returns how much scheduling delay a failover in the given interval may have suffered.</summary>
    public static TimeSpan Between(TimeSpan from, TimeSpan to)
    {
        lock (s_late)
            return s_late.Where(l => l.At >= from && l.At <= to + s_nap).Aggregate(TimeSpan.Zero, (sum, l) => sum + l.By * Steps);
    }

    private static void Watch()
    {
        while (true)
        {
            var before = RunClock.Now;
            Thread.Sleep(s_nap);
            var late = RunClock.Now - before - s_nap;
            if (late <= s_usual)
                continue;
            lock (s_late)
            {
                s_late.Enqueue((RunClock.Now, late));
                if (s_late.Count > Kept)
                    s_late.Dequeue();
            }
        }
    }
}
