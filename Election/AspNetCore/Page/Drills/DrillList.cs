using System.Collections.Immutable;
using AspireElection.Dashboard.Watching;

namespace AspireElection.Dashboard.Drills;

/// <summary>The most recent failover tests and their results, newest first. They are kept in memory only.</summary>
internal sealed class DrillList(ElectionMonitors monitors)
{
    public const int Capacity = 20;

    private const int MaxRunning = 8;

    private readonly Lock _gate = new();
    private ImmutableList<DrillRun> _drills = [];
    private int _count;

    public IReadOnlyList<DrillRun> All => Volatile.Read(ref _drills);

    /// <summary>
    /// Adds a failover test and assigns its sequence number. Returns null if too many tests are running, because a
    /// leader change could not be attributed to any one of them.
    /// </summary>
    public DrillRun? TryAdd(DrillRun drill)
    {
        lock (_gate)
        {
            if (_drills.Count(d => d.State is DrillState.Asked or DrillState.Watched) >= MaxRunning)
                return null;
            drill = drill with { Number = ++_count };
            var kept = _drills.Insert(0, drill);
            // A running failover test is never evicted from the list, because its result has yet to be stored.
            if (kept.Count > Capacity)
                kept = kept.RemoveAt(kept.FindLastIndex(d => d.State is not (DrillState.Asked or DrillState.Watched)));
            Volatile.Write(ref _drills, kept);
        }

        monitors.Changed.Raise();
        return drill;
    }

    public void Replace(DrillRun drill)
    {
        lock (_gate)
            Volatile.Write(ref _drills, [.. _drills.Select(d => d.Number == drill.Number ? drill : d)]);
        monitors.Changed.Raise();
    }
}
