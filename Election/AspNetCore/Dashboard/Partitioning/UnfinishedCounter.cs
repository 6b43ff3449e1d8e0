using AspireElection.Dashboard.Watching;
using AspireElection.Partitions;

namespace AspireElection.Dashboard.Partitioning;

/// <summary>
/// Counts the unfinished and the owed runs of a partitioned job. A round reads only some of its partitions, so a pass
/// over thousands can take minutes.
/// </summary>
internal sealed class UnfinishedCounter(TimeProvider clock)
{
    private readonly TimedReader _reads = new(TimeSpan.FromSeconds(2));
    private readonly Dictionary<string, (long Unfinished, long Owed)> _counts = [];
    private int _position;
    private long? _passStartedAt;

    /// <summary>The number of unfinished runs in the partitions that have been read.</summary>
    public long Count { get; private set; }

    public long OwedCount { get; private set; }

    /// <summary>Continues the pass, or starts the next one if it is due. It never throws.</summary>
    public async Task ReadNextAsync(PartitionMap map, CancellationToken stopping)
    {
        var all = map.ListWithRemoved();
        if (_position == 0)
        {
            if (_passStartedAt is { } at && clock.GetElapsedTime(at) < PartitionMonitor.SlowInterval)
                return;

            _passStartedAt = clock.GetTimestamp();
            foreach (var removed in _counts.Keys.Except(all.Select(partition => partition.Key)).ToList())
                _counts.Remove(removed);
        }

        var round = all.Skip(_position).Take(map.Records!.ReadsPerRound).ToList();
        _position = _position + round.Count < all.Count ? _position + round.Count : 0;
        try
        {
            var states = await _reads.ReadAsync(limit => map.ReadAsync(round, needsHistory: false, limit), stopping);
            foreach (var (partition, state) in states)
                _counts[partition.Key] = (state?.UnfinishedCount ?? 0, state?.OwedCount ?? 0);
        }
        catch (Exception)
        {
            // The last counts of these partitions stay until the next pass.
        }

        Count = _counts.Values.Sum(counts => counts.Unfinished);
        OwedCount = _counts.Values.Sum(counts => counts.Owed);
    }
}
