namespace AspireElection.Benchmarks.Partitions;

/// <summary>How a node decides which partitions it runs.</summary>
internal enum NodeKind
{
    /// <summary>A partitioned service with default options.</summary>
    Own,

    /// <summary>A partitioned service that does not detect process exits, like nodes on separate machines.</summary>
    OwnRemote,

    /// <summary>One DistributedLock lock per partition.</summary>
    Locks,

    /// <summary>One Wolverine agent per partition, with the settings that its PostgreSQL guide recommends.</summary>
    Wolverine,

    /// <summary>One Wolverine agent per partition, with shorter intervals.</summary>
    TunedWolverine,
}
