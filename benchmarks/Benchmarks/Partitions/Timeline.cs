using System.Diagnostics;

namespace AspireElection.Benchmarks.Partitions;

/// <summary>Records when each instance ran, and on which node. It is not thread-safe.</summary>
internal sealed class Timeline
{
    private const long Running = long.MaxValue;

    private readonly Dictionary<int, List<Instance>> _instances = [];

    /// <summary>The time of the latest start or stop of a partition's instance.</summary>
    public long ChangedAt { get; private set; }

    /// <summary>The node that runs the plain election's service, or null.</summary>
    public int? PlainLeader =>
        _instances.GetValueOrDefault(NodeProtocol.PlainElection)?.Find(i => i.EndedAt == Running)?.Node;

    private IEnumerable<List<Instance>> Partitions =>
        _instances.Where(entry => entry.Key != NodeProtocol.PlainElection).Select(entry => entry.Value);

    public void Start(int node, int partition, long at)
    {
        if (!_instances.TryGetValue(partition, out var instances))
            _instances[partition] = instances = [];
        instances.Add(new Instance(node, at));
        OnChanged(partition, at);
    }

    public void End(int node, int partition, long at)
    {
        if (_instances[partition].Find(i => i.Node == node && i.EndedAt == Running) is not { } instance)
            return;
        instance.EndedAt = at;
        OnChanged(partition, at);
    }

    /// <summary>Ends the instances of a node whose process is gone.</summary>
    public void EndAll(int node, long at)
    {
        foreach (var partition in _instances.Keys)
            End(node, partition, at);
    }

    public int CountRunningOn(int node) =>
        Partitions.Sum(all => all.Count(i => i.Node == node && i.EndedAt == Running));

    /// <summary>Counts the partitions that have exactly one running instance.</summary>
    public int CountRunning() => Partitions.Count(all => all.Count(i => i.EndedAt == Running) == 1);

    /// <summary>Counts the instances that started since the given time, including restarts on the same node.</summary>
    public int CountMoves(long since) => Partitions.Sum(all => all.Count(i => i.StartedAt >= since));

    /// <summary>Counts the instances that started while another instance of their partition was running.</summary>
    /// <param name="until">The time up to which the events of all nodes have been read.</param>
    public int CountOverlaps(long until) =>
        Partitions.Sum(all => all.Count(i => i.StartedAt < until && PreviousEnd(all, i) > i.StartedAt));

    /// <summary>Returns the longest time in ms from a partition's stop to a start since the given time.</summary>
    public double FindLongestGap(long since) => Partitions.Max(all => FindLongestGap(all, since));

    public double FindPlainGap(long since) => FindLongestGap(_instances[NodeProtocol.PlainElection], since);

    private static double FindLongestGap(List<Instance> all, long since) =>
        all.Where(instance => instance.StartedAt >= since)
            .Select(instance => PreviousEnd(all, instance) is { } end && end < instance.StartedAt
                ? Stopwatch.GetElapsedTime(end, instance.StartedAt).TotalMilliseconds
                : 0)
            .DefaultIfEmpty()
            .Max();

    private static long? PreviousEnd(List<Instance> all, Instance instance) =>
        all.Where(other => other != instance && other.StartedAt <= instance.StartedAt).Max(i => (long?)i.EndedAt);

    private void OnChanged(int partition, long at)
    {
        if (partition != NodeProtocol.PlainElection)
            ChangedAt = Math.Max(ChangedAt, at);
    }

    private sealed class Instance(int node, long startedAt)
    {
        public int Node => node;

        public long StartedAt => startedAt;

        public long EndedAt { get; set; } = Running;
    }
}
