namespace AspireElection;

/// <summary>Callbacks that report changes in an election.</summary>
/// <remarks>
/// Callbacks run one at a time, in order, and never on the election loop, so a slow callback delays later callbacks but
/// not the election. Exceptions are logged. Use callbacks only for notification, and put work that requires leadership
/// in a job or in <see cref="ElectionOptions.WhileLeading"/>.
/// </remarks>
public sealed class ElectionCallbacks
{
    /// <summary>Gets or sets the callback invoked when this node becomes the leader.</summary>
    public Action<Leadership>? BecameLeader { get; set; }

    /// <summary>Gets or sets the callback invoked when this node's leadership ends.</summary>
    public Action<Leadership, LossReason>? LostLeadership { get; set; }

    /// <summary>
    /// Gets or sets the callback invoked when this node starts following another node, either after its own leadership
    /// or after a period without a known leader. A direct change from one leader to the next invokes only
    /// <see cref="NewLeader"/>. Never invoked on an observer.
    /// </summary>
    public Action<Leader>? BecameFollower { get; set; }

    /// <summary>
    /// Gets or sets the callback invoked when any node, including this one, becomes the leader. It is invoked once per
    /// term, even if this node temporarily loses track of the leader.
    /// </summary>
    public Action<Leader>? NewLeader { get; set; }
}
