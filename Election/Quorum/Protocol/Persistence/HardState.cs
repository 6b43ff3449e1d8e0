namespace AspireElection.Stores.Quorum.Protocol;

/// <summary>
/// The persistent state of a peer other than its log. It is written to disk before any message that depends on it is
/// sent.
/// </summary>
/// <param name="Term">The latest term that the peer has seen.</param>
/// <param name="Vote">The peer that this peer voted for in its latest term, or null.</param>
/// <param name="Promised">
/// The longest lease duration that may still be active. After a restart the peer grants no vote for this long.
/// </param>
internal sealed record HardState(long Term, string? Vote, TimeSpan Promised);

/// <summary>
/// The Raft state read from disk at startup. An empty state means a new peer, which has cast no vote and promised no
/// lease.
/// </summary>
/// <param name="HardState">The persisted hard state, or null if there is none.</param>
/// <param name="Snapshot">The persisted snapshot, or null if there is none.</param>
/// <param name="Entries">The contiguous log entries. Those covered by the snapshot are ignored.</param>
internal sealed record RestoredState(HardState? HardState, Snapshot? Snapshot, IReadOnlyList<LogEntry> Entries)
{
    public static RestoredState Empty { get; } = new(null, null, []);

    /// <summary>
    /// Whether the persisted state was corrupt, so that the peer may have lost votes, lease promises and acknowledged
    /// entries. It may not vote until a leader has brought it up to date.
    /// </summary>
    public bool HasLostState { get; init; }
}
