using AspireElection.Jobs;
using AspireElection.Stores;

namespace AspireElection.Partitions;

/// <summary>A partitioned service or job of this build.</summary>
/// <param name="Work">What each partition runs, with its current settings.</param>
/// <param name="Count">The fixed number of partitions, or 0 if <paramref name="ListKeys"/> decides.</param>
/// <param name="ListKeys">The application's key source, or null.</param>
/// <param name="Options">The application's options.</param>
internal sealed record PartitionDefinition(
    WorkDefinition Work,
    int Count,
    Func<CancellationToken, Task<IEnumerable<PartitionKey>>>? ListKeys,
    PartitionOptions Options)
{
    public string Name => Work.Name;

    /// <summary>Whether the keys have occurrences, so that it matters when they were returned.</summary>
    public bool TracksListings => Count == 0 && Work.Schedule is { IsCron: true };

    /// <summary>The most keys that all key sources of the election may return together.</summary>
    public int MaxKeys { get; init; } = PartitionElections.MaxPartitions;

    /// <summary>
    /// The position of the node that wins ties. It differs among the services of an election, so that their remainders
    /// go to different nodes.
    /// </summary>
    public int Rotation { get; init; }
}
