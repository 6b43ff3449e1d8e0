namespace AspireElection;

/// <summary>Specifies why a leadership ended.</summary>
public enum LossReason
{
    /// <summary>The leader resigned or disposed its <see cref="Leadership"/>.</summary>
    Resigned,

    /// <summary>No renewal was confirmed before the trust window ended.</summary>
    Expired,

    /// <summary>
    /// The store reported that the term no longer holds the lease, or the connection that held the lease closed.
    /// </summary>
    Lost,

    /// <summary>The leader handed over to a candidate with a strictly higher priority.</summary>
    Preempted,

    /// <summary>The candidate was stopped.</summary>
    Stopped,
}
