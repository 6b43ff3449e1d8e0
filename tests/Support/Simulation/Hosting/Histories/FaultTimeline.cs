using AspireElection.Tests.Histories;

namespace AspireElection.Tests.Hosting.Histories;

/// <summary>The faults of a history, and what they have done to a process since a given time.</summary>
internal sealed class FaultTimeline(Tests.Histories.History history)
{
    private readonly List<Fault> _faults = [];

    public long LastEndsAt => _faults.Select(fault => fault.EndsAt).DefaultIfEmpty().Max();

    private long Now => history.Time.Now;

    /// <summary>A fault can cost a lease, and delay a request, for this long after it has ended.</summary>
    private long Aftermath => 2 * history.Plan.LeaseDuration.Ticks;

    public void Schedule(Fault fault)
    {
        _faults.Add(fault);
        history.Schedule(fault);
    }

    /// <summary>Whether a fault of the store, the network or the machine may have kept it from renewing.</summary>
    public bool HaveDisturbed(HostProcess process, long since) =>
        Since(since - Aftermath).Any(fault => fault.AffectsStore || IsOf(process, fault));

    /// <summary>Whether the store may have granted a lease that another node still trusts.</summary>
    public bool HaveLostLeases(long since) => history.StateLosses.Exists(loss => loss.At >= since - Aftermath);

    /// <summary>Returns for how long the process has been able to run since the given time.</summary>
    public TimeSpan GetRunningTime(HostProcess process, long since)
    {
        var frozen = Since(since)
            .Where(fault => fault.Kind is FaultKind.Pause or FaultKind.Suspend && IsOf(process, fault))
            .Sum(fault => Math.Min(fault.EndsAt, Now) - Math.Max(fault.At, since));
        return TimeSpan.FromTicks(Now - since - frozen);
    }

    private static bool IsOf(HostProcess process, Fault fault) =>
        fault.Kind != FaultKind.Crash && fault.Affects(process.Node.Index);

    private IEnumerable<Fault> Since(long time) => _faults.Where(fault => fault.At <= Now && fault.EndsAt >= time);
}
