namespace AspireElection.Stores.Quorum.Protocol;

/// <summary>
/// The configuration of one peer in a Raft group. All peers of a group must have the same peer lists.
/// </summary>
internal sealed record RaftSettings
{
    /// <summary>This peer's id, which must be in <see cref="Peers"/>.</summary>
    public required string Self { get; init; }

    /// <summary>All peers, including this one. The list never changes.</summary>
    public required IReadOnlyList<string> Peers { get; init; }

    /// <summary>The initial voters; null means all peers.</summary>
    public IReadOnlyList<string>? InitialEligible { get; init; }

    /// <summary>
    /// The delay between the campaigns of consecutively ranked peers: the peer with rank k campaigns k slots after the
    /// lease becomes free. A slot should exceed three round trips plus two disk writes.
    /// </summary>
    public TimeSpan Slot { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>How long a campaign or a leadership transfer waits for responses.</summary>
    public TimeSpan CampaignTimeout { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>How long the leader waits for a follower's response before it resends entries.</summary>
    public TimeSpan ResendInterval { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>The maximum number of entries in one message.</summary>
    public int MaxEntriesPerMessage { get; init; } = 64;

    /// <summary>The maximum bytes of entry data in one message. A single larger entry is sent on its own.</summary>
    public int MaxBytesPerMessage { get; init; } = 256 * 1024;

    /// <summary>The maximum number of uncommitted entries. Further proposals are rejected.</summary>
    public int MaxUncommittedEntries { get; init; } = 1024;
}
