namespace AspireElection;

/// <summary>How an observed state of the lease differs from the previous one.</summary>
internal enum LeaseChange
{
    /// <summary>The same term continues.</summary>
    Same,

    /// <summary>A new term has started.</summary>
    NewLeader,

    /// <summary>A term that this node had lost sight of is observed again.</summary>
    LeaderAgain,

    /// <summary>The lease was released or has expired.</summary>
    Free,
}
