using AspireElection.Timing;

namespace AspireElection.Stores.InProcess;

/// <summary>The lease of one in-process election, with its holder, its queue and the current reservation.</summary>
/// <remarks>
/// A free lease is reserved for a waiter rather than granted to it, and the waiter then acquires it. Its trust window
/// therefore starts at its own call, and a waiter that hangs delays the others by one reservation instead of a lease
/// duration.
/// </remarks>
internal sealed class InProcessLease : ILeaseWatch, IDisposable
{
    private readonly TimeProvider _clock;
    private readonly Lock _gate = new();
    private readonly SortedSet<InProcessQueueEntry> _queue = new(InProcessQueueEntry.ByRank);
    private readonly ITimer _timer;
    private Term? _term;
    private volatile Sighting _state = new(null, 0);
    private volatile ObservedLease? _observed;
    private InProcessQueueEntry? _reservedFor;
    private long _reservationEndsAt;
    private long _firstToken;
    private long _lastToken;
    private long _arrivals;
    private bool _closed;

    public InProcessLease(TimeProvider clock)
    {
        _clock = clock;
        _timer = clock.CreateTimer(
            static lease => ((InProcessLease)lease!).CatchUp(),
            this,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan);
    }

    /// <summary>The term that holds the lease, or null.</summary>
    public Term? Holder => Volatile.Read(ref _term);

    public int WaiterCount
    {
        get
        {
            lock (_gate)
                return _queue.Count;
        }
    }

    /// <summary>
    /// The current state of the lease. An expired lease is reported as free even if the expiry timer is late.
    /// </summary>
    public Sighting Newest =>
        _state is var state && state.Leader is not null && _clock.GetTimestamp() >= state.EndsAt
            ? new Sighting(null, state.EndsAt)
            : state;

    public ValueTask<Grant> AcquireAsync(Candidacy candidacy, CancellationToken cancellationToken) =>
        LeaseWaiter.AcquireAsync(
            new InProcessQueueEntry(this, _clock, candidacy, Interlocked.Increment(ref _arrivals)),
            _clock,
            cancellationToken);

    /// <summary>
    /// Adds a waiter to the queue, or adds it again after it missed its reservation. Returns whether it may acquire the
    /// lease.
    /// </summary>
    public bool Enqueue(InProcessQueueEntry waiter)
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_closed, typeof(InProcessStore));
            _queue.Add(waiter);
            Advance();
            return CanAcquire(waiter);
        }
    }

    public Grant? TryAcquire(InProcessQueueEntry waiter)
    {
        lock (_gate)
        {
            if (!CanAcquire(waiter))
                return null;
            var candidacy = waiter.Candidacy;
            var anchor = _clock.GetTimestamp();
            var utc = _clock.GetUtcNow();
            bool? wasReleased = _term is not null || _lastToken == 0 ? null : _state.Released;
            _lastToken = FencingToken.NextAt(_lastToken, candidacy.HighestToken, utc);
            if (_firstToken == 0)
                _firstToken = _lastToken;
            _reservedFor = null;
            _term = new Term(candidacy.Election, candidacy.Id, _lastToken);
            var leader = new Leader(candidacy.Id.NodeId, candidacy.Id.Incarnation, candidacy.Address, _lastToken, utc);
            Publish(new Sighting(leader, anchor + candidacy.LeaseDuration.ToTicksOf(_clock)));
            return new Grant(_term, anchor) { PreviousTermReleased = wasReleased };
        }
    }

    public void Leave(InProcessQueueEntry waiter)
    {
        lock (_gate)
        {
            _queue.Remove(waiter);
            if (_reservedFor == waiter)
                _reservedFor = null;
            Advance();
        }
    }

    public RenewAnswer Renew(Term term, TimeSpan leaseDuration)
    {
        lock (_gate)
        {
            Advance();
            if (_term != term)
                return RenewAnswer.Lost;
            Publish(_state with { EndsAt = _clock.After(leaseDuration) });
            Advance();
            return RenewAnswer.Renewed;
        }
    }

    public void Release(Term term)
    {
        lock (_gate)
        {
            Advance();
            if (_term != term)
                return;
            Vacate(released: true);
            Advance();
        }
    }

    /// <summary>Returns the lease as its own watch, which publishes each change as it is made.</summary>
    public ILeaseWatch Watch(ObservedLease observed)
    {
        // The full memory barrier ensures that a concurrent change of the lease either notifies the new observers or is
        // visible to them.
        Interlocked.Exchange(ref _observed, observed);
        return this;
    }

    void ILeaseWatch.Start() => CatchUp();

    void ILeaseWatch.Stop()
    {
        // No background work runs only for observers, so there is nothing to stop.
    }

    /// <summary>
    /// Forgets the lease holder and the fencing tokens, like a store that lost its data. Waiters stay in the queue.
    /// </summary>
    public void Wipe()
    {
        lock (_gate)
        {
            _firstToken = _lastToken = 0;
            _reservedFor = null;
            Vacate(released: false);
            Advance();
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _closed = true;
            _timer.Dispose();
            foreach (var waiter in _queue)
                waiter.Wake.Set();
        }
    }

    private void CatchUp()
    {
        lock (_gate)
            Advance();
    }

    /// <summary>
    /// Expires the lease and the reservation if they are due, reserves a free lease for the next waiter, and rearms the
    /// timer.
    /// </summary>
    private void Advance()
    {
        if (_closed)
            return;
        var now = _clock.GetTimestamp();
        if (_term is not null && now >= _state.EndsAt)
            Vacate(released: false);
        if (_reservedFor is not null && now >= _reservationEndsAt)
            _reservedFor = null;
        if (_term is null && _reservedFor is null &&
            _queue.FirstOrDefault(w => GetEarliestAcquireTime(w) <= now) is { } next)
        {
            _queue.Remove(next);
            _reservedFor = next;
            _reservationEndsAt = now + AcquireWindow.GetReservation(next.Candidacy.LeaseDuration).ToTicksOf(_clock);
            next.Wake.Set();
        }

        var due = GetNextDeadline();
        _timer.Change(due is { } at ? _clock.Until(at).ForTimer() : Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>
    /// Returns the timestamp at which the lease or its reservation expires, or at which the first waiter becomes
    /// eligible. Returns null if the lease is free and no candidate waits.
    /// </summary>
    private long? GetNextDeadline()
    {
        if (_term is not null)
            return _state.EndsAt;
        if (_reservedFor is not null)
            return _reservationEndsAt;
        return _queue.Min(w => (long?)GetEarliestAcquireTime(w));
    }

    /// <summary>
    /// A waiter may acquire the lease if it has the reservation, or if it already holds the lease without knowing it.
    /// </summary>
    private bool CanAcquire(InProcessQueueEntry waiter) =>
        _term is null ? _reservedFor == waiter : _term.Candidate == waiter.Candidacy.Id;

    private void Vacate(bool released)
    {
        _term = null;
        Publish(new Sighting(null, _clock.GetTimestamp(), released));
    }

    private void Publish(Sighting state)
    {
        Interlocked.Exchange(ref _state, state);
        _observed?.Publish();
    }

    /// <summary>Returns the timestamp from which the waiter may acquire a free lease.</summary>
    private long GetEarliestAcquireTime(InProcessQueueEntry waiter) =>
        waiter.Candidacy.LostUntil(_clock, token => token >= _firstToken && token <= _lastToken);
}
