namespace AspireElection.Jobs;

/// <summary>What the listings of a key source have shown about one key.</summary>
internal sealed record KeyListing
{
    public static KeyListing None { get; } = new();

    /// <summary>When the key was last added. Null if that is unknown, or the first listing had it.</summary>
    public DateTimeOffset? ListedSince { get; init; }

    /// <summary>
    /// The last listing that lacked the key or had other times, or else the first listing. It stays until the
    /// partition's record has the key's times, and is then forgotten, so that a loss of that record repeats nothing.
    /// </summary>
    public DateTimeOffset? AbsentAt { get; init; }

    /// <inheritdoc cref="Partitions.PartitionKey.Begins"/>
    public DateTimeOffset? Begins { get; init; }

    /// <inheritdoc cref="Partitions.PartitionKey.Ends"/>
    public DateTimeOffset? Ends { get; init; }

    /// <inheritdoc cref="Partitions.PartitionKey.TimeZone"/>
    public string? TimeZone { get; init; }

    /// <inheritdoc cref="Partitions.PartitionKey.IsPaused"/>
    public bool IsPaused { get; init; }

    /// <summary>False if the key's times are unknown, because the plan records no listings or lacks the key.</summary>
    public bool HasTimes { get; init; }

    /// <summary>The job's <see cref="Backlog.OwedSince"/>, for a key that has no record yet.</summary>
    public DateTimeOffset? OwedSince { get; init; }

    /// <summary>When the job first had <see cref="JobSchedule.RunEveryOccurrence"/>, or null if it never had.</summary>
    public DateTimeOffset? FirstOwedAt { get; init; }

    /// <summary>When the job last lost that option, or null if it has it.</summary>
    public DateTimeOffset? OwedUntil { get; init; }

    /// <summary>The first listing that lacked the key, if it is not listed anymore.</summary>
    public DateTimeOffset? RemovedAt { get; init; }
}
