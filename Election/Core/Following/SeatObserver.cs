using AspireElection.History;
using AspireElection.Timing;

namespace AspireElection;

/// <summary>Observes the lease, and tracks who holds it, until when, and how long it has been free.</summary>
internal sealed class SeatObserver(ElectionContext with, ILeaseListener listener)
{
    private readonly RetryPause _pause = new(with);
    private Sighting? _last;
    private Sighting? _lastHeld;
    private Sighting[] _known = [];
    private long? _freeSince;
    private readonly LastLeader _lastLeader = new(with);
    private Leader? _former;
    private long _highestTerm;
    private (long Term, string? How) _ended;
    private long _begunTerm;
    private Leader? _gave;
    private long _gaveUntil;
    private Leader? _own;
    private int _transitions;

    /// <summary>The last observed state, or null before the first.</summary>
    public Sighting? Last => Volatile.Read(ref _last);

    /// <summary>
    /// The last observed term that is not known to be released. It is kept even if the store loses its data.
    /// </summary>
    public Sighting? LastHeld => Volatile.Read(ref _lastHeld);

    /// <summary>
    /// The leader, if it is another node. Null if the lease is free, or expired more than a lease duration ago.
    /// </summary>
    /// <remarks>
    /// Never this node: its trust window opens after its term is observed and closes before the end is observed, so in
    /// between it would appear to follow itself.
    /// </remarks>
    public Leader? Other => SeenOther.Leader;

    /// <summary>
    /// A consistent view of the other leader, its lease's expiry, the last term that started, and the number of leader
    /// changes.
    /// </summary>
    public (Leader? Other, long EndsAt, long Term, int Transitions) Picture
    {
        get
        {
            lock (this)
            {
                var (other, endsAt) = SeenOther;
                return (other, endsAt, other?.Term ?? _begunTerm, _transitions);
            }
        }
    }

    /// <summary>The observed terms of other nodes, including released ones.</summary>
    public IReadOnlyList<Sighting> KnownTerms => Volatile.Read(ref _known);

    public long HighestTerm => Interlocked.Read(ref _highestTerm);

    /// <summary>Describes the term before this grant: its leader, how it ended, and the leaderless gap.</summary>
    public Succession Before(Grant grant)
    {
        lock (this)
        {
            var seen = _lastLeader.Before(grant.AnchoredAt, grant.GivenBack);
            return seen with
            {
                // A node that never observed a leader may still know how long the lease was free.
                Leaderless = seen.Leaderless ?? Gap(),
                CutOff = grant.GivenBack == false,
                SinceSessionEnded = grant.SinceSessionEnded,
                Ended = seen.Previous?.Term == _ended.Term ? _ended.How : null,
                Granted = Clock.GetElapsedTime(grant.AnchoredAt),
                LeadsAt = Clock.GetTimestamp(),
            };
        }
    }

    /// <summary>How long the lease has been free or expired, or null while it is held.</summary>
    public TimeSpan? FreeFor
    {
        get
        {
            lock (this)
                return Gap();
        }
    }

    /// <summary>Records that a leader failed before its lease expired.</summary>
    /// <param name="term">The leader's term.</param>
    /// <param name="how">The reason to record in the history.</param>
    public void SawEnd(long term, string how)
    {
        lock (this)
        {
            _ended = (term, how);
            _lastLeader.Ended(term, Clock.GetTimestamp());
        }
    }

    /// <summary>Records this node's grant, without waiting for the store's notification.</summary>
    public void Took(Leader own)
    {
        lock (this)
            _own = own;
        Take(new Sighting(own, Clock.After(Times.Lease)));
    }

    /// <summary>
    /// Records the end of this node's term. Notifications of it that are still in flight are then ignored.
    /// </summary>
    /// <param name="term">The term.</param>
    /// <param name="endedAt">The timestamp at which its trust window closed.</param>
    public void Gave(long term, long endedAt)
    {
        lock (this)
        {
            _lastLeader.Ended(term, endedAt);
            if (_own?.Term == term)
                (_gave, _gaveUntil, _own) = (_own, Clock.After(Times.Lease), null);
            if (_lastHeld?.Leader?.Term <= term)
                Volatile.Write(ref _lastHeld, null);
            if (_last?.Leader?.Term != term)
                return;
            _freeSince = Clock.GetTimestamp();
            Volatile.Write(ref _last, new Sighting(null, 0));
        }
    }

    /// <summary>Observes until the token is canceled. Call <see cref="Stop"/> after canceling it.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        await with.Threads.OffTheCallerAsync();
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                await foreach (var sighting in with.Store.ObserveAsync(with.Election, stopping))
                {
                    with.Health.SawSeat();
                    _pause.Reset();
                    Take(with.StoreTime.FromStore(sighting));
                }
            }
            catch (OperationCanceledException) when (stopping.IsCancellationRequested)
            {
                break;
            }
            catch (Exception exception)
            {
                lock (this)
                    _lastLeader.WasThere();
                with.Health.Failed(exception);
            }

            await _pause.NextAsync();
        }
    }

    /// <summary>Ends the delay between retries.</summary>
    public void Stop() => _pause.Stop();

    private LeadershipTimes Times => with.Times;

    private TimeProvider Clock => with.Clock;

    private (Leader? Leader, long EndsAt) SeenOther =>
        Last is { Leader: { } leader } last && !IsSelf(leader) && Clock.GetTimestamp() < last.EndsAt + Times.Lease.ToTicksOf(Clock)
            ? (leader, last.EndsAt)
            : (null, 0);

    private bool IsSelf(Leader leader) => leader.IsOf(with.Node.Id);

    private void Take(Sighting sighting)
    {
        SeatChange news;
        DoubtIfContradicted(sighting);
        lock (this)
        {
            var before = _last?.Leader;
            if (sighting.Leader is { } leader)
            {
                // Reuse this node's record of its term instead of keeping a copy from each notification.
                if (leader.IsSameTerm(_own))
                    sighting = sighting with { Leader = leader = _own! };
                if (leader.IsSameTerm(_gave) || IsOld(leader.Term))
                    return;
                // After a partition or a pause, this node may observe a term again. That is not a new leader.
                news = before?.Term == leader.Term ? SeatChange.Same : leader.IsSameTerm(_former) ? SeatChange.LeaderAgain : SeatChange.NewLeader;
                Volatile.Write(ref _lastHeld, sighting);
                if (!IsSelf(leader))
                    SeenTerms.Add(ref _known, sighting);
                _former = leader;
                // If the lease was granted to this node after it abandoned the request, it never led in that term.
                if (_own is not null || !IsSelf(leader))
                    _lastLeader.Holds(leader, sighting.EndsAt);
                _highestTerm = Math.Max(_highestTerm, leader.Term);
                // A snapshot must not report this node's term before it leads: IsLeader never goes from false to true
                // within one term.
                if (_own is not null || !IsSelf(leader))
                    _begunTerm = Math.Max(_begunTerm, leader.Term);
                _freeSince = null;
                if (news == SeatChange.NewLeader)
                    _transitions++;
            }
            else if (_own is not null)
            {
                // This is a late notification from before this node's grant. Only a renewal decides whether its term
                // holds.
                return;
            }
            else
            {
                _lastLeader.Left(sighting.Released);
                if (sighting.Released)
                    Volatile.Write(ref _lastHeld, null);
                if (before is null && _last is not null)
                    return;
                news = SeatChange.Free;
                _freeSince ??= Clock.GetTimestamp();
            }

            Volatile.Write(ref _last, sighting);
        }

        listener.OnLeaseObserved(sighting, news);
    }

    /// <summary>
    /// Renews immediately if another term is observed during this node's, instead of leading beside another node for a
    /// renew period. Lower tokens count too, because a store without a clock issues them after it has lost its data.
    /// </summary>
    private void DoubtIfContradicted(Sighting sighting)
    {
        bool contradicts;
        lock (this)
            contradicts = _own is not null && sighting.Leader is { } leader && !leader.IsSameTerm(_own) && !leader.IsSameTerm(_gave);
        if (contradicts)
            with.Node.Doubt();
    }

    private TimeSpan? Gap()
    {
        if (_freeSince is { } since)
            return Clock.GetElapsedTime(since);
        return _last is { Leader: not null } silent && silent.EndsAt < Clock.GetTimestamp() ? Clock.GetElapsedTime(silent.EndsAt) : null;
    }

    /// <summary>
    /// Whether a notification was overtaken by that of a later term. Once the later term's lease has expired, a lower
    /// token is accepted: the store has then lost its data, along with every candidate that remembered it.
    /// </summary>
    private bool IsOld(long term) =>
        _last is { } last && term < _highestTerm && Clock.GetTimestamp() < Math.Max(last.EndsAt, term <= _gave?.Term ? _gaveUntil : 0);
}
