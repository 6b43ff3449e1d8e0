using System.Collections.Immutable;
using AspireElection.Jobs;

namespace AspireElection.Partitions;

/// <summary>What the record of one partition says about the runs that it has left to do.</summary>
/// <param name="Unfinished">The <see cref="JobState.UnfinishedCount"/>.</param>
/// <param name="Owed">The <see cref="JobState.OwedCount"/>.</param>
/// <param name="Deadline">Null if the partition had an owner, which may have succeeded since the read.</param>
internal sealed record ScannedPartition(long Unfinished, long Owed, JobDeadline? Deadline);

/// <summary>The partitions that a <see cref="PartitionScanner"/> has read, by key.</summary>
internal sealed class PartitionScan(ImmutableDictionary<string, ScannedPartition> partitions)
{
    public static PartitionScan None { get; } = new(ImmutableDictionary<string, ScannedPartition>.Empty);

    public ImmutableDictionary<string, ScannedPartition> Partitions => partitions;

    public long Unfinished { get; } = partitions.Values.Sum(partition => partition.Unfinished);

    public long Owed { get; } = partitions.Values.Sum(partition => partition.Owed);
}

/// <summary>
/// Keeps reading the records of a job's partitions. A round reads only some of them, so a pass over thousands can take
/// minutes.
/// </summary>
internal sealed class PartitionScanner(TimeProvider clock)
{
    private static readonly TimeSpan PassInterval = TimeSpan.FromSeconds(5);

    private int _position;
    private long? _passStartedAt;

    public PartitionScan Scan { get; private set; } = PartitionScan.None;

    /// <summary>Continues the pass, or starts the next one if it is due.</summary>
    /// <param name="map">The current map.</param>
    /// <param name="sample">The state of any partition, which has the job's schedule, or null.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    public async Task<PartitionScan> ReadNextAsync(
        PartitionMap map, JobState? sample, CancellationToken cancellationToken)
    {
        // Only a cron job leaves runs behind, and an owner reports by itself that its partition is overdue.
        var hasOccurrences = sample is { HasCronSchedule: true } || map.RemovedKeys.Count > 0;
        var all = map.ListWithRemoved().FindAll(partition => hasOccurrences || partition.Owner is null);
        if (_position == 0)
        {
            if (_passStartedAt is { } at && clock.GetElapsedTime(at) < PassInterval)
                return Scan;
            _passStartedAt = clock.GetTimestamp();
            Scan = new(Scan.Partitions.RemoveRange(Scan.Partitions.Keys.Except(all.Select(each => each.Key))));
        }

        var round = all.Skip(_position).Take(map.Records!.ReadsPerRound).ToList();
        _position = _position + round.Count < all.Count ? _position + round.Count : 0;
        var states = await map.ReadAsync(round, needsHistory: false, cancellationToken);
        var scanned = states.ToDictionary(each => each.Partition.Key, each => Describe(each.Partition, each.State));
        return Scan = new(Scan.Partitions.SetItems(scanned));
    }

    private static ScannedPartition Describe(PartitionState partition, JobState? state) => new(
        state?.UnfinishedCount ?? 0, state?.OwedCount ?? 0, partition.Owner is null ? state?.View.Deadline : null);
}
