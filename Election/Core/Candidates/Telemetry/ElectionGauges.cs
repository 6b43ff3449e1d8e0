using System.Collections.Concurrent;
using System.Diagnostics.Metrics;

namespace AspireElection.Telemetry;

/// <summary>Defines the observable instruments, which report the state of all running candidates.</summary>
internal static class ElectionGauges
{
    // The Aspire dashboard sums an instrument over all replicas, and shows its description above the chart.
    private const string SameOnEveryReplica = "Read it per replica, not as a sum: every replica reports it";
    private const string OverlapsBetweenTerms =
        "Read it per replica, not as a sum, which briefly counts both the old and the new leader";

    private static readonly ConcurrentDictionary<ElectionTelemetry, bool> Instances = [];

    public static void Create(Meter meter)
    {
        meter.CreateResettingGauge(
            "election.is_leader",
            () => Observe(t => t.Candidate.Snapshot().IsLeader ? 1L : 0L, leads => leads.Sum()),
            null,
            "1 if this node is the leader, otherwise 0. " + OverlapsBetweenTerms);
        // Only leaders report the term, so that its sum over all nodes is still the current term.
        meter.CreateResettingGauge(
            "election.term",
            () => Observe(t => t.Candidate.Snapshot().Term, terms => terms.Max(), t => t.Candidate.IsLeader),
            null,
            "Current term, reported only by the leader. " + OverlapsBetweenTerms);
        meter.CreateObservableCounter(
            "election.led",
            () => Observe(t => t.SecondsAsLeader, led => led.Sum()),
            "s",
            "Total time this node has been the leader. Its rate, summed over all nodes, is 1 while there is a leader");
        meter.CreateResettingGauge(
            "election.lease.remaining",
            () => Observe(t => t.Candidate.Snapshot().LeaseRemaining.TotalSeconds, left => left.Min()),
            "s",
            "Time until the leader's lease expires. " + SameOnEveryReplica);
        meter.CreateResettingGauge(
            "election.members",
            () => Observe(t => (long)t.Candidate.Snapshot().Members.Count, members => members.Sum()),
            "{member}",
            "Number of members in the election. " + SameOnEveryReplica);
        meter.CreateResettingGauge(
            "election.standby",
            () => Observe(t => t.Candidate.Context.Node.IsStandby ? 1L : 0L, standby => standby.Sum()),
            null,
            "1 if this node is on standby, otherwise 0");
        meter.CreateResettingGauge(
            "election.store.outage",
            () => Observe(t => t.Candidate.StoreOutage.TotalSeconds, outages => outages.Max()),
            "s",
            "Time for which this node has been unable to use the store, or 0");
        meter.CreateObservableCounter(
            "election.failovers",
            () => Observe(t => t.Failovers, counts => counts.Sum()),
            "{failover}",
            "Number of times this node took over from a leader that had not handed over");
    }

    public static ICollection<ElectionTelemetry> GetRunning() => Instances.Keys;

    public static void Add(ElectionTelemetry telemetry) => Instances[telemetry] = true;

    public static void Remove(ElectionTelemetry telemetry) => Instances.TryRemove(telemetry, out _);

    /// <summary>Returns the kind of store of a term's candidate, or null if that candidate has stopped.</summary>
    public static string? FindStoreKind(Term term) => GetRunning()
        .FirstOrDefault(t => t.Candidate.Id == term.Candidate && t.Candidate.Election == term.Election)?.Store;

    /// <summary>
    /// Yields one measurement per election. Elections that are not tagged with their name are aggregated per node and
    /// store.
    /// </summary>
    private static IEnumerable<Measurement<T>> Observe<T>(
        Func<ElectionTelemetry, T> value,
        Func<IEnumerable<T>, T> aggregate,
        Func<ElectionTelemetry, bool>? filter = null)
        where T : struct
    {
        var live = GetRunning().Where(t => filter?.Invoke(t) != false).ToList();
        foreach (var one in live.Where(t => t.TagsElectionName))
            yield return new Measurement<T>(value(one), one.Tags(true));
        foreach (var many in live.Where(t => !t.TagsElectionName).GroupBy(t => (t.Store, t.Candidate.Id.NodeId)))
            yield return new Measurement<T>(aggregate(many.Select(value)), many.First().Tags(false));
    }
}
