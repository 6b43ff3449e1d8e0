namespace AspireElection.Tests.Histories;

/// <summary>One leadership as the simulation observed it, in true time.</summary>
internal sealed class LeadershipPeriod(Node node, Leadership leadership, long startedAt)
{
    public Node Node => node;

    public Host Host { get; } = node.Host!;

    public Leadership Leadership => leadership;

    /// <summary>The loop that runs the term. It knows of a resignation before the leadership does.</summary>
    public LeaderLoop? Loop { get; } = node.Candidate!.Context.Node.LeaderLoop;

    public long Token => leadership.Token;

    public long StartedAt => startedAt;

    /// <summary>
    /// When the store granted the lease. It is kept per leadership rather than per fencing token, because a store
    /// without a clock may reuse a token after a data loss.
    /// </summary>
    public long GrantedAt { get; init; }

    /// <summary>When the node was first observed to have stepped down, or null while it leads.</summary>
    public long? EndedAt { get; set; }
}
