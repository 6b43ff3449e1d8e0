using AspireElection.Jobs;

namespace AspireElection.Partitions;

/// <summary>
/// Keeps reading the records of a job's partitions. A round reads only some of them, so a pass over thousands can take
/// minutes.
/// </summary>
internal sealed class PartitionScanner(TimeProvider clock)
{
    private static readonly TimeSpan PassInterval = TimeSpan.FromSeconds(5);

    private int _position;
    private long? _passStartedAt;
    private OutstandingRuns _runs = OutstandingRuns.None;

    /// <summary>Continues the pass, or starts the next one if it is due.</summary>
    /// <param name="map">The current map.</param>
    /// <param name="sample">The state of any partition, which has the job's schedule, or null.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    public async Task<OutstandingRuns> ReadNextAsync(
        PartitionMap map, JobState? sample, CancellationToken cancellationToken)
    {
        // Only a cron job leaves runs behind, and an owner reports by itself that its partition is overdue.
        var hasOccurrences = sample is { HasCronSchedule: true } || map.RemovedKeys.Count > 0;
        var all = map.ListWithRemoved().FindAll(partition => hasOccurrences || partition.Owner is null);
        if (_position == 0)
        {
            if (_passStartedAt is { } at && clock.GetElapsedTime(at) < PassInterval)
                return _runs = _runs.UpdateFor(map);
            _passStartedAt = clock.GetTimestamp();
            _runs = new(_runs.Partitions.RemoveRange(_runs.Partitions.Keys.Except(all.Select(each => each.Key))));
        }

        var round = all.Skip(_position).Take(map.Records!.ReadsPerRound).ToList();
        _position = _position + round.Count < all.Count ? _position + round.Count : 0;
        var states = await map.ReadAsync(round, needsHistory: false, cancellationToken);
        var scanned = states.ToDictionary(each => each.Partition.Key, each => Describe(each.Partition, each.State));
        return _runs = new OutstandingRuns(_runs.Partitions.SetItems(scanned)).UpdateFor(map);
    }

    private static ScannedPartition Describe(PartitionState partition, JobState? state)
    {
        // The next run of a failed partition is its retry.
        var nextRun = partition is { IsRemoved: false, Status: not PartitionStatus.Failed } ? state?.NextRun : null;
        return new(state?.UnfinishedCount ?? 0, state?.OwedCount ?? 0, nextRun, state?.View.Deadline);
    }
}
