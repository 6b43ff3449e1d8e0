using AspireElection.Hosting;

namespace AspireElection.Resources;

/// <summary>The latest responses of a connected replica about one election.</summary>
/// <param name="Project">The replica's project.</param>
/// <param name="Connection">Its connection.</param>
/// <param name="Role">Its role, for display.</param>
/// <param name="Term">The latest term that it has observed.</param>
/// <param name="Work">Null if it has an earlier package.</param>
internal sealed record ReplicaReport(
    IResource Project, ReplicaConnection Connection, string Role, long Term, WorkReport? Work)
{
    /// <summary>The timestamp at which the poll started.</summary>
    public long PolledAt { get; init; }

    public string? Address { get; init; }

    public string Name => Connection.Replica;

    public bool IsLeader => Role == AppHostProtocol.LeaderRole;

    public bool IsPassive => Role == AppHostProtocol.StandbyRole || (Work?.IsObserver ?? Role == "observer");

    public Uri? Page =>
        Work?.PagePath is { } path && Uri.TryCreate(Address, UriKind.Absolute, out var root) &&
        root.Scheme is "http" or "https"
            ? new UriBuilder(root) { Path = path }.Uri
            : null;
}
