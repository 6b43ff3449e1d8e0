namespace AspireElection.Stores.Quorum.Protocol;

/// <summary>
/// A batch of work that the Raft state machine returns to its caller, to be processed in the order of these properties
/// before the next call. State must be persisted before messages are sent; otherwise a crash could undo a vote or an
/// acknowledged entry.
/// </summary>
internal sealed record Ready
{
    /// <summary>The hard state to persist; null if unchanged.</summary>
    public HardState? HardState { get; init; }

    /// <summary>
    /// The snapshot to persist, after which entries up to its index may be removed; null if unchanged.
    /// </summary>
    public Snapshot? Snapshot { get; init; }

    /// <summary>
    /// Whether the snapshot came from the leader. If so, the state machine is restored from it before
    /// <see cref="Committed"/> is applied.
    /// </summary>
    public bool RestoresSnapshot { get; init; }

    /// <summary>
    /// The index from which persisted entries are replaced by <see cref="Entries"/>; null if the log is unchanged.
    /// </summary>
    public long? TruncateFrom { get; init; }

    /// <summary>The entries to persist, starting at index <see cref="TruncateFrom"/>.</summary>
    public IReadOnlyList<LogEntry> Entries { get; init; } = [];

    /// <summary>The messages to send once the hard state, snapshot and entries are on disk.</summary>
    public IReadOnlyList<RaftMessage> Messages { get; init; } = [];

    /// <summary>
    /// The entries to apply to the state machine, in order. Each is delivered once, and again after a restart.
    /// </summary>
    public IReadOnlyList<LogEntry> Committed { get; init; } = [];

    /// <summary>The Raft events to handle after the batch has been persisted, sent and applied.</summary>
    public IReadOnlyList<RaftEvent> Events { get; init; } = [];

    public bool MustPersist => HardState is not null || Snapshot is not null || TruncateFrom is not null;
}
