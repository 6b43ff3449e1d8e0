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

    /// <summary>The index of the last committed entry or snapshot handed to the driver.</summary>
    public long AppliedTo { get; private set; }

    /// <summary>Sets the applied index and the hard state that the driver restored from disk.</summary>
    public void StartAt(long applied, HardState? stored)
    {
        AppliedTo = applied;
        _stored = stored;
    }

    public void Store(Snapshot snapshot) => _snapshot = snapshot;

    public void Restore(Snapshot snapshot)
    {
        _snapshot = snapshot;
        _restores = true;
        _committed = [];
        AppliedTo = snapshot.Index;
    }

    public Ready? Take(RaftLog log, long commit, HardState hard)
    {
        for (; AppliedTo < commit; AppliedTo++)
            _committed.Add(log[AppliedTo + 1]);
        // A new peer has nothing to persist, so no file is created for an election without candidates.
        var changed = _stored is null ? hard != new HardState(0, null, TimeSpan.Zero) : hard != _stored;
        var cut = log.CutFrom;
        if (!changed && _snapshot is null && cut is null && Messages.Count + _committed.Count + Events.Count == 0)
            return null;
        var ready = new Ready
        {
            HardState = changed ? hard : null,
            Snapshot = _snapshot,
            Restores = _restores,
            CutFrom = cut,
            Entries = cut is { } from ? log.From(from) : [],
            Messages = Messages,
            Committed = _committed,
            Events = Events,
        };
        _stored = changed ? hard : _stored;
        _snapshot = null;
        _restores = false;
        Messages = [];
        _committed = [];
        Events = [];
        log.Stored();
        return ready;
    }
}
