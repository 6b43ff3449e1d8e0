using AspireElection.Stores;

namespace AspireElection;

/// <summary>Describes the node that holds the lease.</summary>
/// <param name="NodeId">
/// The leader's node ID. If another application wrote the lease, this is the value that it stored.
/// </param>
/// <param name="Incarnation">
/// The leader's incarnation, or an empty string if another application wrote the lease.
/// </param>
/// <param name="Address">The leader's absolute URL, or null.</param>
/// <param name="Term">The fencing token of the leader's term.</param>
/// <param name="Since">When the term was granted, by the store's clock. For display only.</param>
public sealed record Leader(string NodeId, string Incarnation, string? Address, long Term, DateTimeOffset Since)
{
    /// <summary>
    /// Gets the leader's node ID. If another application wrote the lease, this is the value that it stored, reduced to
    /// one line.
    /// </summary>
    public string NodeId { get; init; } = UntrustedText.Line(NodeId);

    /// <summary>Gets the leader's absolute URL, or null if it has none.</summary>
    public string? Address { get; init; } = UntrustedText.Line(Address);

    /// <summary>Returns whether this leader is the given incarnation of a node.</summary>
    internal bool Matches(CandidateId id) => NodeId == id.NodeId && Incarnation == id.Incarnation;

    /// <summary>
    /// Returns whether both leaders describe the same term. The fencing token alone is not enough, because a store
    /// without a clock can reuse it after losing its data.
    /// </summary>
    internal bool IsSameTerm(Leader? other) =>
        other is not null && Term == other.Term && NodeId == other.NodeId && Incarnation == other.Incarnation;
}
