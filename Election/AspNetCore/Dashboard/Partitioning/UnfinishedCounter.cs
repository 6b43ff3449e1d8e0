using AspireElection.Dashboard.Watching;
using AspireElection.Partitions;

namespace AspireElection.Dashboard.Partitioning;

/// <summary>
/// Counts the unfinished runs of a partitioned job. Each partition costs a read, so a round reads only a few, and a
/// pass over thousands takes minutes.
/// </summary>
internal sealed class UnfinishedCounter(TimeProvider clock)
{
    private const int ReadsPerRound = 32;

    private readonly TimedReader _reads = new(TimeSpan.FromSeconds(2));
    private readonly Dictionary<string, int> _counts = [];
    private int _position;
    private long? _passStartedAt;

    /// <summary>The number of unfinished runs in the partitions that have been read.</summary>
    public int Count { get; private set; }

    /// <summary>Continues the pass, or starts the next one if it is due. It never throws.</summary>
    public async Task ReadNextAsync(PartitionMap map, CancellationToken stopping)
    {
        if (_position == 0)
        {
            if (_passStartedAt is { } at && clock.GetElapsedTime(at) < PartitionMonitor.SlowInterval)
                return;

            _passStartedAt = clock.GetTimestamp();
            foreach (var removed in _counts.Keys.Except(map.Partitions.Select(partition => partition.Key)).ToList())
                _counts.Remove(removed);
        }

        var keys = map.Partitions.Skip(_position).Take(ReadsPerRound).Select(partition => partition.Key).ToHashSet();
        _position = _position + ReadsPerRound < map.Partitions.Count ? _position + ReadsPerRound : 0;
        try
        {
            var states = await _reads.ReadAsync(timeout => map.ReadStatesAsync(keys.Contains, timeout), stopping);
            foreach (var (partition, state) in states)
                _counts[partition.Key] = state?.UnfinishedRuns.Count ?? 0;
        }
        catch (Exception)
        {
            // The last counts of these partitions stay until the next pass.
        }

        Count = _counts.Values.Sum();
    }
}
