using AspireElection.Timing;

namespace AspireElection.Stores.Redis;

/// <summary>
/// Decides when a queued candidate next tries to acquire the lease. Responses and messages arrive on two connections
/// and several threads, so each is applied atomically. Otherwise an earlier response could undo a later message.
/// </summary>
internal sealed class NextTry(TimeProvider clock, Candidacy candidacy)
{
    /// <summary>The resolution of key expiry on the server.</summary>
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(1);

    private readonly HeardSeat _heard = new(clock);
    private readonly string _me = candidacy.Id.ToString();

    // The first attempt is always immediate, because it adds the candidate to the queue.
    private bool _now = true;
    private Refusal _refused;
    private int _rank;
    private long _orphan;
    private long _knownUntil;

    /// <summary>
    /// The kind of available lease that was denied because another node may still trust an earlier term.
    /// </summary>
    private enum Refusal
    {
        None,

        /// <summary>The lease was free, but the server may have lost its data.</summary>
        Free,

        /// <summary>The lease was reserved for this candidate, or held by its orphaned term.</summary>
        Own,
    }

    /// <summary>The latest known state of the lease.</summary>
    public SeatState? Seat => _heard.Newest.State;

    public Prospect Prospect
    {
        get
        {
            lock (this)
            {
                if (_now || _heard.Newest is not { State: { } state, EndsAt: var endsAt })
                    return Prospect.Now;
                var tick = Tick.ToTicksOf(clock);
                var lostUntil = _refused == Refusal.None ? long.MinValue : _knownUntil + tick;
                return _refused == Refusal.Own
                    ? new Prospect(long.MinValue, lostUntil)
                    : new Prospect(endsAt + tick, lostUntil, state.RankOf(_me, _rank), Slot);
            }
        }
    }

    private TimeSpan Slot => TimeSpan.FromMilliseconds(Math.Clamp(candidacy.LeaseDuration.TotalMilliseconds / 50, 2, 5));

    /// <summary>Starts an attempt, which consumes the notifications received so far.</summary>
    /// <returns>
    /// The tokens of the terms that another node may still trust, and the token of this candidate's orphaned term (one
    /// whose grant it never received), or 0. Only the server knows which of the terms it has forgotten, so a denied
    /// attempt is retried when the first of them expires.
    /// </returns>
    public (long[] Known, long Orphan) Begin()
    {
        lock (this)
        {
            (_now, _refused) = (false, Refusal.None);
            var known = candidacy.TrustedTerms(clock).ToList();
            _knownUntil = known.Min(t => (long?)t.EndsAt) ?? long.MinValue;
            return ([.. known.Select(t => t.Leader!.Term)], _orphan);
        }
    }

    /// <summary>
    /// Makes the next attempt immediate, because the lease is reserved for this candidate or messages may have been
    /// missed.
    /// </summary>
    public void Now()
    {
        lock (this)
            _now = true;
    }

    /// <summary>Records an attempt that did not acquire the lease.</summary>
    /// <param name="state">The state of the lease in the response.</param>
    /// <param name="askedAt">When the request was sent.</param>
    /// <param name="orphan">The orphaned token that the request named.</param>
    /// <param name="rank">The number of waiters ahead of this candidate.</param>
    public void Refused(SeatState state, long askedAt, long orphan, int rank)
    {
        lock (this)
        {
            _rank = rank;
            Hear(state, askedAt, state switch
            {
                { Kind: SeatKind.Free } => Refusal.Free,
                _ when state.Holder == _me && (state.Kind == SeatKind.Reserved || state.Token == orphan) => Refusal.Own,
                _ => Refusal.None,
            });
        }
    }

    /// <summary>Applies a published state. Returns true if the waiter must wake up to recompute its due time.</summary>
    public bool Told(SeatState state)
    {
        lock (this)
        {
            // A renewal only postpones the due time, which the waiter rechecks periodically anyway.
            return Hear(state, long.MinValue, Refusal.None) && (state.Kind != SeatKind.Held || _now);
        }
    }

    private bool Hear(SeatState state, long askedAt, Refusal refused)
    {
        // A rejection that is older than the latest message no longer applies.
        if (!_heard.Hear(state, askedAt))
            return false;
        _refused = refused;
        var endsAt = _heard.Newest.EndsAt;
        if (state.Kind == SeatKind.Held || state.WasReleased)
            candidacy.Saw(state.ToSighting(endsAt));
        if (state.Holder == _me)
        {
            // The lease is reserved for this candidate, or held by it although no grant arrived. The latter is an
            // orphaned term.
            if (state.Kind == SeatKind.Held)
                _orphan = state.Token;
            // Try immediately, unless that was just denied. In that case, wait for the term that another node may still
            // trust to expire.
            _now |= refused != Refusal.Own;
        }

        return true;
    }
}
