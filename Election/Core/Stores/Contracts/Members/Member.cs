using AspireElection.Stores;

namespace AspireElection;

/// <summary>Describes a node that participates in an election.</summary>
/// <param name="Election">The name of the election.</param>
/// <param name="Id">The identity of the node.</param>
/// <param name="Role">The role that the node last reported.</param>
/// <param name="Priority">The node's priority. A higher value is preferred as leader.</param>
/// <param name="Address">The node's absolute URL, or null.</param>
/// <param name="Term">The latest term that the node has observed, or 0 if none.</param>
/// <param name="Joined">
/// When the node joined, by the store's clock. The store sets it and ignores the caller's value.
/// </param>
/// <param name="LastHeartbeat">
/// When the node last sent a heartbeat, by the store's clock. The store sets it and ignores the caller's value.
/// </param>
public sealed record Member(
    string Election,
    CandidateId Id,
    Role Role,
    int Priority,
    string? Address,
    long Term,
    DateTimeOffset Joined = default,
    DateTimeOffset LastHeartbeat = default)
{
    /// <summary>
    /// A standby node is recorded as an observer with this priority, which every store can represent.
    /// </summary>
    internal const int StandbyPriority = int.MinValue;

    /// <summary>
    /// Gets a value indicating whether the node is on <see cref="ElectionOptions.Standby"/>. Such a node reports the
    /// role <see cref="Role.Observer"/> and the lowest possible priority.
    /// </summary>
    public bool IsStandby => Role == Role.Observer && Priority == StandbyPriority;

    /// <summary>Gets the node's absolute URL, or null if it has none.</summary>
    public string? Address { get; init; } = PartitionElections.IsPlan(Election)
        ? UntrustedText.Line(Address, PartitionElections.MaxReportLength)
        : UntrustedText.Line(Address);
}
