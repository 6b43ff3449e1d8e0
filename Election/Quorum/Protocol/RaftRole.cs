namespace AspireElection.Stores.Quorum.Protocol;

/// <summary>A peer's current Raft role.</summary>
internal enum RaftRole
{
    Follower,

    /// <summary>The peer is running a Pre-Vote to check whether it could win.</summary>
    PreCandidate,

    Candidate,

    /// <summary>The peer won its term. <see cref="Elected"/> may not have been raised yet.</summary>
    Leader,
}
