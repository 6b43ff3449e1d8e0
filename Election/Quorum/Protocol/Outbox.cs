namespace AspireElection.Stores.Quorum.Protocol;

/// <summary>Accumulates the work for the next <see cref="Ready"/> batch.</summary>
internal sealed class Outbox
{
    private List<LogEntry> _committed = [];
    private HardState? _stored;
    private Snapshot? _snapshot;
    private bool _restores;

    public List<RaftMessage> Messages { get; private set; } = [];

    public List<RaftEvent> Events { get; private set; } = [];

    /// <summary>The index of the last committed log entry or snapshot handed to the Raft loop to apply.</summary>
    public long AppliedIndex { get; private set; }

    /// <summary>Sets the applied index and the hard state that were restored from disk.</summary>
    public void StartAt(long applied, HardState? stored)
    {
        AppliedIndex = applied;
        _stored = stored;
    }

    public void Store(Snapshot snapshot) => _snapshot = snapshot;

    public void Restore(Snapshot snapshot)
    {
        _snapshot = snapshot;
        _restores = true;
        _committed = [];
        AppliedIndex = snapshot.Index;
    }

    public Ready? TakeReady(RaftLog log, long commit, HardState hardState)
    {
        for (; AppliedIndex < commit; AppliedIndex++)
            _committed.Add(log[AppliedIndex + 1]);
        // A new peer has nothing to persist, so no file is created for an election without candidates.
        var changed = _stored is null ? hardState != new HardState(0, null, TimeSpan.Zero) : hardState != _stored;
        var truncateFrom = log.UnstableFrom;
        if (!changed && _snapshot is null && truncateFrom is null &&
            Messages.Count + _committed.Count + Events.Count == 0)
            return null;
        var ready = new Ready
        {
            HardState = changed ? hardState : null,
            Snapshot = _snapshot,
            RestoresSnapshot = _restores,
            TruncateFrom = truncateFrom,
            Entries = truncateFrom is { } from ? log.From(from) : [],
            Messages = Messages,
            Committed = _committed,
            Events = Events,
        };
        _stored = changed ? hardState : _stored;
        _snapshot = null;
        _restores = false;
        Messages = [];
        _committed = [];
        Events = [];
        log.MarkStable();
        return ready;
    }
}
