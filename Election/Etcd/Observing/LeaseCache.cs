using AspireElection.Timing;

namespace AspireElection.Stores.Etcd;

/// <summary>
/// The process's latest view of one election, updated by every read and by the watch on its term record.
/// </summary>
internal sealed class LeaseCache(TimeProvider clock)
{
    /// <summary>
    /// The assumed lease TTL of a leader that does not use this library, which is the default of <c>etcdctl elect</c>.
    /// </summary>
    private const long ExternalLeaseSeconds = 60;

    private readonly Lock _gate = new();
    private readonly HashSet<WakeSignal> _listeners = [];
    private TermRecord? _term;
    private QueueRecord? _first;
    private bool _isFirstKnown;
    private long _revision;
    private long _updatedAt = long.MinValue;
    private string? _externalKey;
    private long _externalToken;
    private DateTimeOffset _externalSince;
    private Sighting _sighting = new(null, 0);

    /// <summary>
    /// The latest observed state of the election, which is a new instance after each update, and the timestamp at which
    /// the next heartbeat is overdue.
    /// </summary>
    public (Sighting Sighting, long StaleAt) Latest
    {
        get
        {
            lock (_gate)
            {
                var leaseDuration = TimeSpan.FromSeconds(_term is { Seconds: > 0 and var seconds } ? seconds : 10);
                return (_sighting, _updatedAt + (leaseDuration * 1.25).ToTicksOf(clock));
            }
        }
    }

    public void Listen(WakeSignal listener)
    {
        lock (_gate)
            _listeners.Add(listener);
    }

    public void StopListening(WakeSignal listener)
    {
        lock (_gate)
            _listeners.Remove(listener);
    }

    /// <summary>
    /// Returns whether the head of the candidate queue is known to have moved past the given queue entry.
    /// </summary>
    public bool HasPassed(QueueRecord entry)
    {
        lock (_gate)
            return _isFirstKnown && (_first is null || _first.Created > entry.Created);
    }

    public void Update(LeaseSnapshot snapshot)
    {
        lock (_gate)
        {
            // A snapshot with an older revision than the cached one is stale, unless it was requested after the last
            // cache update, which means that etcd lost its data.
            if (snapshot.Revision < _revision && snapshot.RequestedAt < _updatedAt)
                return;
            (_term, _first, _isFirstKnown, _revision) = (snapshot.Term, snapshot.First, true, snapshot.Revision);
            OnUpdated();
        }
    }

    /// <summary>Applies a change to the term record that the watch reported.</summary>
    public void Update(WatchEvent change)
    {
        lock (_gate)
        {
            if (change.Key.Modified <= _revision)
                return;
            _term = change.IsDeleted ? null : TermRecord.Parse(change.Key.Value);
            (_first, _isFirstKnown, _revision) = (null, false, change.Key.Modified);
            OnUpdated();
        }
    }

    /// <summary>Wakes all listeners, so that they check what has changed.</summary>
    public void WakeAll()
    {
        lock (_gate)
        {
            foreach (var listener in _listeners)
                listener.Set();
        }
    }

    private void OnUpdated()
    {
        _updatedAt = clock.GetTimestamp();
        _sighting = CreateSighting();
        WakeAll();
    }

    private Sighting CreateSighting()
    {
        if (_isFirstKnown && _first is { Candidate: null } external)
            return new Sighting(GetExternalLeader(external), GetExpiry(ExternalLeaseSeconds));
        var hasLeader = _term is { Released: false } && (!_isFirstKnown || _first?.Key == _term.Key);
        return hasLeader
            ? new Sighting(
                new Leader(_term!.Holder.NodeId, _term.Holder.Incarnation, _term.Address, _term.Token, _term.Since),
                GetExpiry(_term.Seconds))
            : new Sighting(null, 0, _term is { Released: true });
    }

    /// <summary>
    /// An external leader, such as <c>etcdctl elect</c>, has no fencing token. It is reported with a token between
    /// those of the last and the next term, which every node computes identically.
    /// </summary>
    private Leader GetExternalLeader(QueueRecord external)
    {
        if (_externalKey != external.Key)
            (_externalKey, _externalToken, _externalSince) =
                (external.Key, external.TokenAfter(_term), clock.GetUtcNow());
        return new Leader(external.Value, string.Empty, null, _externalToken, _externalSince);
    }

    private long GetExpiry(long seconds) => clock.After(TimeSpan.FromSeconds(seconds));
}
