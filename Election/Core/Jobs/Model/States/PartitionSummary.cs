namespace AspireElection.Jobs;

/// <summary>Counts the partitions of a job or service, such as its tenants.</summary>
public sealed class PartitionSummary
{
    /// <summary>Gets the number of partitions, which is 0 until they have been planned.</summary>
    public int Count { get; init; }

    /// <summary>Gets the number of partitions that are running and do not count as failed.</summary>
    public int Running { get; init; }

    /// <summary>Gets the number of partitions whose last attempt has failed, or that keep failing.</summary>
    public int Failed { get; init; }

    /// <summary>Gets the number of keys that the key source has paused. They never count as failed.</summary>
    public int Paused { get; init; }

    /// <summary>Gets the number of partitions that no node owns at the moment.</summary>
    public int Unowned { get; init; }

    /// <summary>
    /// Gets the number of partitions from which the times and the error are taken. For a cron job, that is
    /// <see cref="Count"/>. Otherwise it is at most 32, the failed ones first, and
    /// <see cref="ILeaderElection.GetPartitionsAsync"/> can read the others.
    /// </summary>
    public int Sampled { get; init; }
}
