namespace AspireElection.Stores.Quorum.Protocol;

/// <summary>What a peer is at the moment.</summary>
internal enum RaftRole
{
    Follower,

    /// <summary>Asks whether it would be voted for.</summary>
    PreCandidate,

    Candidate,

    /// <summary>Won its term; whether it was <see cref="Elected"/> yet is another matter.</summary>
    Leader,
}
