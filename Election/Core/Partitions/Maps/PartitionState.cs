namespace AspireElection.Partitions;

/// <summary>One partition, as its owner last reported it.</summary>
/// <param name="Key">The value of <see cref="PartitionContext.Key"/>.</param>
/// <param name="Index">The position in <see cref="PartitionMap.Partitions"/>.</param>
/// <param name="Status">What is happening to the partition.</param>
/// <param name="Owner">The node that holds the partition's lease, or null if none has reported that.</param>
public sealed record PartitionState(string Key, int Index, PartitionStatus Status, CandidateId? Owner)
{
    /// <summary>Gets the owner's absolute URL, or null if there is no owner or it has no address.</summary>
    public string? OwnerAddress { get; init; }

    /// <summary>Gets the node that is planned to own the partition next, or null if there is none.</summary>
    public CandidateId? Successor { get; init; }

    /// <summary>Gets a value indicating whether the partition is being handed to <see cref="Successor"/>.</summary>
    public bool IsMoving { get; init; }

    /// <summary>Gets the key's <see cref="PartitionKey.TimeZone"/>, or null if it has the job's zone.</summary>
    public string? TimeZone { get; init; }

    /// <summary>
    /// Gets a value indicating whether the key source has paused the key. <see cref="PartitionMap.IsPaused"/> has the
    /// pause of the whole service or job.
    /// </summary>
    public bool IsPaused { get; init; }

    /// <summary>Whether the failure precedes the owner's term, so that it may have happened on another node.</summary>
    internal bool HasFailedEarlier { get; init; }

    /// <summary>Whether it is one of <see cref="PartitionMap.RemovedKeys"/>, instead of a partition.</summary>
    internal bool IsRemoved { get; init; }
}
