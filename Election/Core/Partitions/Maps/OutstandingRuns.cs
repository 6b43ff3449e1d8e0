using System.Collections.Immutable;
using AspireElection.Jobs;

namespace AspireElection.Partitions;

/// <summary>What the record of one partition says about the runs that it has left to do.</summary>
/// <param name="Unfinished">The <see cref="JobState.UnfinishedCount"/>.</param>
/// <param name="Owed">The <see cref="JobState.OwedCount"/>.</param>
/// <param name="NextRun">The <see cref="JobState.NextRun"/>, unless the partition has failed or was removed.</param>
/// <param name="Deadline">Null unless the partition has been without an owner and a pause since the read.</param>
internal sealed record ScannedPartition(long Unfinished, long Owed, DateTimeOffset? NextRun, JobDeadline? Deadline);

/// <summary>The runs that the partitions of a job have left to do, by key, as far as they have been read.</summary>
internal sealed class OutstandingRuns(ImmutableDictionary<string, ScannedPartition> partitions)
{
    public static OutstandingRuns None { get; } = new(ImmutableDictionary<string, ScannedPartition>.Empty);

    public ImmutableDictionary<string, ScannedPartition> Partitions => partitions;

    public long Unfinished { get; } = partitions.Values.Sum(partition => partition.Unfinished);

    public long Owed { get; } = partitions.Values.Sum(partition => partition.Owed);

    /// <summary>Returns the job's next run. One partition's state shows it, unless the keys have time zones.</summary>
    public DateTimeOffset? FindNextRun(PartitionMap map, JobState? sample) =>
        map.HasTimeZones && sample is { HasCronSchedule: true }
            ? partitions.Values.Min(partition => partition.NextRun) ?? sample.NextRun
            : sample?.NextRun;

    /// <summary>
    /// Drops the deadlines that no longer apply. An owner may succeed at any time, and reports by itself that its
    /// partition is overdue.
    /// </summary>
    public OutstandingRuns UpdateFor(PartitionMap map)
    {
        var outdated = (
            from partition in map.Partitions
            where partition.Owner is not null || partition.IsPaused
            let scanned = partitions.GetValueOrDefault(partition.Key)
            where scanned?.Deadline is not null
            select KeyValuePair.Create(partition.Key, scanned with { Deadline = null })).ToList();
        return outdated.Count == 0 ? this : new(partitions.SetItems(outdated));
    }
}
