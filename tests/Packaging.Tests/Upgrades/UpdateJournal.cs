using System.Collections.Concurrent;
using AspireElection.UpgradeNode;

namespace AspireElection.Tests.Upgrades;

/// <summary>What the nodes of a rolling update have done, and the invariants that must hold over all of it.</summary>
/// <remarks>The output of different nodes arrives in any order, so assert an invariant only after all stop.</remarks>
internal sealed class UpdateJournal
{
    private readonly ConcurrentQueue<NodeEvent> _events = new();

    private IEnumerable<NodeEvent> Events => _events.OrderBy(e => e.Timestamp);

    /// <summary>The events of the leadership and of each partition, grouped by the election or the key.</summary>
    private IEnumerable<IGrouping<string, NodeEvent>> Ownerships =>
        Events.Where(e => e.Kind != NodeEventKind.JobRan).GroupBy(e => e.Subject);

    /// <summary>The event with which the current term began, or null if there is no leader.</summary>
    public NodeEvent? Leader =>
        Events.LastOrDefault(e => e.Subject == Workload.Election) is { Kind: NodeEventKind.Began } began ? began : null;

    /// <summary>Whether no instance of the partitioned service exists.</summary>
    public bool IsServiceStopped =>
        Ownerships.All(events => events.Key == Workload.Election || events.Last().Kind == NodeEventKind.Ended);

    public void Add(NodeEvent printed) => _events.Enqueue(printed);

    public List<NodeEvent> RunsOf(string job) =>
        [.. Events.Where(e => e.Kind == NodeEventKind.JobRan && e.Subject == job)];

    /// <summary>Returns the node of each partition whose instance has written its checkpoint and not ended.</summary>
    public Dictionary<string, string> GetOwners() => Ownerships.Select(events => events.Last())
        .Where(last => last.Kind == NodeEventKind.CheckpointWritten)
        .ToDictionary(last => last.Subject, last => last.Node!);

    public void AssertOwnersNeverOverlapAndTokensGrow()
    {
        foreach (var events in Ownerships)
        {
            var (active, previous) = ((NodeEvent?)null, (NodeEvent?)null);
            foreach (var next in events.Where(e => e.Kind is NodeEventKind.Began or NodeEventKind.Ended))
            {
                if (next.Kind == NodeEventKind.Ended)
                {
                    active = null;
                    continue;
                }

                Assert.True(active is null, $"Two owners overlap: {next} happened during {active}.");
                // A resumed service starts again in the same term.
                Assert.True(
                    previous is null || next.Token > previous.Token ||
                    (next.Token, next.Node) == (previous.Token, previous.Node),
                    $"The fencing token did not grow from {previous} to {next}.");
                active = previous = next;
            }
        }
    }

    public void AssertEveryCheckpointWasResumed()
    {
        foreach (var events in Ownerships)
        {
            NodeEvent? written = null;
            foreach (var next in events)
            {
                if (next.Kind == NodeEventKind.CheckpointWritten)
                    written = next;
                // Each owner appends to the value, and a write whose response timed out may have been applied.
                if (next.Kind == NodeEventKind.CheckpointRead && written is not null)
                {
                    Assert.True(
                        next.Value?.StartsWith(written.Value!, StringComparison.Ordinal),
                        $"A checkpoint was lost or altered between {written} and {next}.");
                }
            }
        }
    }

    public override string ToString() => string.Join(
        '\n',
        Events.Where(e => e.Subject is not (Workload.TickJob or Workload.PausableJob))
            .Where(e => e.Kind != NodeEventKind.CheckpointRead)
            .TakeLast(60)
            .Select(e => $"{e.Node}: {e.Kind} {e.Subject}, token {e.Token}"));
}
