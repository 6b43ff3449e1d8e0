namespace AspireElection.Partitions;

/// <summary>Specifies what is happening to a partition.</summary>
public enum PartitionStatus
{
    /// <summary>No node is available, or all have reached <see cref="PartitionOptions.MaxPerNode"/>.</summary>
    Unassigned,

    /// <summary>A node has been chosen, and is waiting for the partition's lease.</summary>
    Assigned,

    /// <summary>A node owns the partition, but it is paused, its service is starting, or its job is not due.</summary>
    Owned,

    /// <summary>The owner has started the service, or is running the job.</summary>
    Running,

    /// <summary>The service or the last run of the job failed on the owner.</summary>
    Failed,
}
