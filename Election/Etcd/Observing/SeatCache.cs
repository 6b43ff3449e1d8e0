using AspireElection.Timing;

namespace AspireElection.Stores.Etcd;

/// <summary>
/// The process's latest view of one election, updated by every read and by the watch on its term record.
/// </summary>
internal sealed class SeatCache(TimeProvider clock)
{
    /// <summary>The assumed TTL of an external leader, which is the default of <c>etcdctl elect</c>.</summary>
    private const long ForeignSeconds = 60;

    private readonly Lock _gate = new();
    private readonly HashSet<Wake> _listeners = [];
    private TermRecord? _term;
    private Place? _first;
    private bool _firstIsKnown;
    private long _revision;
    private long _heardAt = long.MinValue;
    private string? _foreignKey;
    private long _foreignToken;
    private DateTimeOffset _foreignSince;
    private Sighting _sighting = new(null, 0);

    /// <summary>
    /// The latest state, which is a new instance after each update, and the timestamp at which the next heartbeat is
    /// overdue.
    /// </summary>
    public (Sighting Sighting, long StaleAt) Newest
    {
        get
        {
            lock (_gate)
            {
                var lease = TimeSpan.FromSeconds(_term is { Seconds: > 0 and var seconds } ? seconds : 10);
                return (_sighting, _heardAt + (lease * 1.25).ToTicksOf(clock));
            }
        }
    }

    public void Listen(Wake listener)
    {
        lock (_gate)
            _listeners.Add(listener);
    }

    public void StopListening(Wake listener)
    {
        lock (_gate)
            _listeners.Remove(listener);
    }

    /// <summary>Returns whether the head of the queue is known to have moved past an entry.</summary>
    public bool HasPassed(Place place)
    {
        lock (_gate)
            return _firstIsKnown && (_first is null || _first.Created > place.Created);
    }

    public void Hear(SeatLook look)
    {
        lock (_gate)
        {
            // An older revision is stale, unless it was requested after the newer one arrived, which means that the
            // store lost its data.
            if (look.Revision < _revision && look.AskedAt < _heardAt)
                return;
            (_term, _first, _firstIsKnown, _revision) = (look.Term, look.First, true, look.Revision);
            Heard();
        }
    }

    /// <summary>Applies a change to the term record that the watch reported.</summary>
    public void Hear(WatchEvent told)
    {
        lock (_gate)
        {
            if (told.Key.Modified <= _revision)
                return;
            _term = told.IsDeleted ? null : TermRecord.Parse(told.Key.Value);
            (_first, _firstIsKnown, _revision) = (null, false, told.Key.Modified);
            Heard();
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

    private void Heard()
    {
        _heardAt = clock.GetTimestamp();
        _sighting = Sight();
        WakeAll();
    }

    private Sighting Sight()
    {
        if (_firstIsKnown && _first is { Candidate: null } foreign)
            return new Sighting(Foreign(foreign), End(ForeignSeconds));
        var leads = _term is { Released: false } && (!_firstIsKnown || _first?.Key == _term.Key);
        return leads
            ? new Sighting(new Leader(_term!.Holder.NodeId, _term.Holder.Incarnation, _term.Address, _term.Token, _term.Since), End(_term.Seconds))
            : new Sighting(null, 0, _term is { Released: true });
    }

    /// <summary>
    /// An external leader has no fencing token. It is reported with one between those of the last and the next term,
    /// which is the same on every node.
    /// </summary>
    private Leader Foreign(Place foreign)
    {
        if (_foreignKey != foreign.Key)
            (_foreignKey, _foreignToken, _foreignSince) = (foreign.Key, foreign.TokenAfter(_term), clock.GetUtcNow());
        return new Leader(foreign.Value, string.Empty, null, _foreignToken, _foreignSince);
    }

    private long End(long seconds) => clock.After(TimeSpan.FromSeconds(seconds));
}
