using AspireElection.Timing;

namespace AspireElection.Stores.Redis;

/// <summary>
/// Decides when a queued candidate next tries to acquire the lease. Script responses and pub/sub messages arrive on two
/// connections and several threads, so each is applied atomically. Otherwise an earlier response could undo a later
/// message.
/// </summary>
internal sealed class AcquireSchedule(TimeProvider clock, Candidacy candidacy)
{
    /// <summary>The resolution of key expiry on the server.</summary>
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(1);

    private readonly LeaseStateCache _cache = new(clock);
    private readonly string _candidateId = candidacy.Id.ToString();

    // The first attempt to acquire the lease is always immediate, because it adds the candidate to the queue.
    private bool _isDueNow = true;
    private Rejection _rejection;
    private int _rank;
    private long _orphan;
    private long _earliestKnownExpiry;

    /// <summary>
    /// The kind of available lease that was denied because another node may still trust an earlier term.
    /// </summary>
    private enum Rejection
    {
        None,

        /// <summary>The lease was free, but the server may have lost its data.</summary>
        Free,

        /// <summary>
        /// The lease was reserved for this candidate, or held by its own term whose grant response was lost.
        /// </summary>
        Own,
    }

    /// <summary>The latest known state of the lease.</summary>
    public LeaseState? State => _cache.Latest.State;

    public AcquireWindow Window
    {
        get
        {
            lock (this)
            {
                if (_isDueNow || _cache.Latest is not { State: { } state, EndsAt: var endsAt })
                    return AcquireWindow.Now;
                var tick = Tick.ToTicksOf(clock);
                var lostUntil = _rejection == Rejection.None ? long.MinValue : _earliestKnownExpiry + tick;
                return _rejection == Rejection.Own
                    ? new AcquireWindow(long.MinValue, lostUntil)
                    : new AcquireWindow(endsAt + tick, lostUntil, state.RankOf(_candidateId, _rank), Slot);
            }
        }
    }

    private TimeSpan Slot =>
        TimeSpan.FromMilliseconds(Math.Clamp(candidacy.LeaseDuration.TotalMilliseconds / 50, 2, 5));

    /// <summary>Starts an attempt to acquire the lease, which consumes the notifications received so far.</summary>
    /// <returns>
    /// The tokens of the terms that another node may still trust, and the token of this candidate's orphaned term (one
    /// whose grant it never received), or 0. Only the server knows which of the terms it has forgotten, so a denied
    /// attempt is retried when the first of them expires.
    /// </returns>
    public (long[] Known, long Orphan) StartAttempt()
    {
        lock (this)
        {
            (_isDueNow, _rejection) = (false, Rejection.None);
            var known = candidacy.TrustedTerms(clock).ToList();
            _earliestKnownExpiry = known.Min(t => (long?)t.EndsAt) ?? long.MinValue;
            return ([.. known.Select(t => t.Leader!.Term)], _orphan);
        }
    }

    /// <summary>
    /// Makes the next attempt to acquire the lease immediate, because the lease is reserved for this candidate or
    /// pub/sub messages may have been missed.
    /// </summary>
    public void ScheduleNow()
    {
        lock (this)
            _isDueNow = true;
    }

    /// <summary>Records an attempt that did not acquire the lease.</summary>
    /// <param name="state">The state of the lease in the response.</param>
    /// <param name="requestedAt">When the request was sent.</param>
    /// <param name="orphan">
    /// The fencing token that the request named as this candidate's term whose grant response was lost, or 0.
    /// </param>
    /// <param name="rank">The number of waiters ahead of this candidate.</param>
    public void OnRejected(LeaseState state, long requestedAt, long orphan, int rank)
    {
        lock (this)
        {
            _rank = rank;
            TryApply(state, requestedAt, state switch
            {
                { Status: LeaseStatus.Free } => Rejection.Free,
                _
                    when state.Holder == _candidateId &&
                        (state.Status == LeaseStatus.Reserved || state.Token == orphan) => Rejection.Own,
                _ => Rejection.None,
            });
        }
    }

    /// <summary>
    /// Applies a published lease state. Returns true if the waiter must wake up to reschedule its next attempt.
    /// </summary>
    public bool OnMessage(LeaseState state)
    {
        lock (this)
        {
            // A renewal only postpones the next attempt to acquire the lease, whose time the waiter rechecks
            // periodically anyway.
            return TryApply(state, long.MinValue, Rejection.None) && (state.Status != LeaseStatus.Held || _isDueNow);
        }
    }

    private bool TryApply(LeaseState state, long requestedAt, Rejection rejection)
    {
        // A rejected acquisition that is older than the latest published lease state no longer applies.
        if (!_cache.TryUpdate(state, requestedAt))
            return false;
        _rejection = rejection;
        var endsAt = _cache.Latest.EndsAt;
        if (state.Status == LeaseStatus.Held || state.WasReleased)
            candidacy.Saw(state.ToSighting(endsAt));
        if (state.Holder == _candidateId)
        {
            // The lease is reserved for this candidate, or held by it although no grant arrived. The latter is an
            // orphaned term.
            if (state.Status == LeaseStatus.Held)
                _orphan = state.Token;
            // Try to acquire the lease immediately, unless that was just denied. In that case, wait until the term that
            // another node may still trust has expired.
            _isDueNow |= rejection != Rejection.Own;
        }

        return true;
    }
}
