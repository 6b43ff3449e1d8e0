using AspireElection.History;
using AspireElection.Timing;

namespace AspireElection;

/// <summary>Observes the lease, and tracks who holds it, until when, and how long it has been free.</summary>
internal sealed class LeaseObserver(ElectionContext context, ILeaseListener listener)
{
    private readonly RetryDelay _pause = new(context);
    private Sighting? _last;
    private Sighting? _lastHeld;
    private Sighting[] _known = [];
    private long? _freeSince;
    private readonly LastLeaderTracker _lastLeader = new(context);
    private Leader? _previousLeader;
    private long _highestTerm;
    private (long Term, string? Reason) _earlyEnd;
    private long _startedTerm;
    private Leader? _ownEnded;
    private long _ownEndedExpiresAt;
    private Leader? _own;
    private int _transitions;

    /// <summary>The last observed state of the lease, or null before the first observation.</summary>
    public Sighting? Last => Volatile.Read(ref _last);

    /// <summary>
    /// The last observed term that is not known to be released. It is kept even if the store loses its data.
    /// </summary>
    public Sighting? LastHeld => Volatile.Read(ref _lastHeld);

    /// <summary>
    /// The leader, if it is another node. Null if the lease is free, or expired more than a lease duration ago.
    /// </summary>
    /// <remarks>
    /// This node is never returned as the other leader: its trust window opens after its term is observed and closes
    /// before the term's end is observed, so in between it would appear to follow itself.
    /// </remarks>
    public Leader? OtherLeader => OtherLease.Leader;

    /// <summary>
    /// A consistent view of the leader (if it is another node), its lease's expiry, the last term that started, and the
    /// number of leader changes.
    /// </summary>
    public (Leader? Other, long EndsAt, long Term, int Transitions) View
    {
        get
        {
            lock (this)
            {
                var (other, endsAt) = OtherLease;
                return (other, endsAt, other?.Term ?? _startedTerm, _transitions);
            }
        }
    }

    /// <summary>The observed terms of other nodes, including released ones.</summary>
    public IReadOnlyList<Sighting> KnownTerms => Volatile.Read(ref _known);

    public long HighestTerm => Interlocked.Read(ref _highestTerm);

    /// <summary>Describes the term before this grant: its leader, how it ended, and the leaderless gap.</summary>
    public Succession GetSuccession(Grant grant)
    {
        lock (this)
        {
            var seen = _lastLeader.CreateSuccession(grant.AnchoredAt, grant.PreviousTermReleased);
            return seen with
            {
                // A node that never observed a leader may still know how long the lease was free.
                Leaderless = seen.Leaderless ?? Gap(),
                CutOff = grant.PreviousTermReleased == false,
                SinceSessionEnded = grant.SinceSessionEnded,
                SinceLastRenewal = grant.SinceLastRenewal,
                EndReason = seen.Previous?.Term == _earlyEnd.Term ? _earlyEnd.Reason : null,
                GrantDuration = Clock.GetElapsedTime(grant.AnchoredAt),
                LeadingSince = Clock.GetTimestamp(),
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
    /// <param name="reason">The reason to record in the history.</param>
    public void RecordFailure(long term, string reason)
    {
        lock (this)
        {
            _earlyEnd = (term, reason);
            _lastLeader.OnTermEnded(term, Clock.GetTimestamp());
        }
    }

    /// <summary>Records that this node acquired the lease, without waiting for the store's notification.</summary>
    public void OnAcquired(Leader own)
    {
        lock (this)
            _own = own;
        Apply(new Sighting(own, Clock.After(Times.LeaseDuration)));
    }

    /// <summary>
    /// Records the end of this node's term. Notifications of it that are still in flight are then ignored.
    /// </summary>
    /// <param name="term">The fencing token of the term that ended.</param>
    /// <param name="endedAt">The timestamp at which the term's trust window closed.</param>
    public void OnOwnTermEnded(long term, long endedAt)
    {
        lock (this)
        {
            _lastLeader.OnTermEnded(term, endedAt);
            if (_own?.Term == term)
                (_ownEnded, _ownEndedExpiresAt, _own) = (_own, Clock.After(Times.LeaseDuration), null);
            if (_lastHeld?.Leader?.Term <= term)
                Volatile.Write(ref _lastHeld, null);
            if (_last?.Leader?.Term != term)
                return;
            _freeSince = Clock.GetTimestamp();
            Volatile.Write(ref _last, new Sighting(null, 0));
        }
    }

    /// <summary>Observes the lease until it is canceled. Call <see cref="Stop"/> after canceling.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        await context.Threads.YieldAsync();
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                var isFirst = true;
                await foreach (var sighting in context.Store.ObserveAsync(context.Election, stopping))
                {
                    DoubtIfContradicted(sighting);
                    // After its first read, a store may report a lease as free by its own clock, even when cut off.
                    if (isFirst || sighting.Leader is not null)
                        context.Health.RecordRead();

                    isFirst = false;
                    _pause.Reset();
                    Apply(context.StoreTime.FromStore(sighting));
                }
            }
            catch (OperationCanceledException) when (stopping.IsCancellationRequested)
            {
                break;
            }
            catch (Exception exception)
            {
                lock (this)
                    _lastLeader.OnConnectionLost();
                context.Health.RecordContactFailure(exception);
            }

            await _pause.NextAsync();
        }
    }

    /// <summary>Ends the delay between attempts to observe the lease.</summary>
    public void Stop() => _pause.Stop();

    private ElectionDurations Times => context.Times;

    private TimeProvider Clock => context.Clock;

    private (Leader? Leader, long EndsAt) OtherLease =>
        Last is { Leader: { } leader } last && !IsSelf(leader) &&
            Clock.GetTimestamp() < last.EndsAt + Times.LeaseDuration.ToTicksOf(Clock)
            ? (leader, last.EndsAt)
            : (null, 0);

    private bool IsSelf(Leader leader) => leader.Matches(context.Node.Id);

    private void Apply(Sighting sighting)
    {
        LeaseChange change;
        lock (this)
        {
            var before = _last?.Leader;
            if (sighting.Leader is { } leader)
            {
                // Reuse this node's record of its term instead of keeping a copy from each notification.
                if (leader.IsSameTerm(_own))
                    sighting = sighting with { Leader = leader = _own! };
                if (leader.IsSameTerm(_ownEnded) || IsStale(leader.Term))
                    return;
                // After a partition or a pause, this node may observe a term again. That is not a new leader.
                if (before?.Term == leader.Term)
                    change = LeaseChange.Same;
                else if (leader.IsSameTerm(_previousLeader))
                    change = LeaseChange.LeaderAgain;
                else
                    change = LeaseChange.NewLeader;

                Volatile.Write(ref _lastHeld, sighting);
                if (!IsSelf(leader))
                    ObservedTerms.Add(ref _known, sighting);
                _previousLeader = leader;
                // If the lease was granted to this node after it abandoned the request, it never led in that term.
                if (_own is not null || !IsSelf(leader))
                    _lastLeader.OnLeaseHeld(leader, sighting.EndsAt);
                _highestTerm = Math.Max(_highestTerm, leader.Term);
                // A snapshot must not report this node's term before it leads: IsLeader never goes from false to true
                // within one term.
                if (_own is not null || !IsSelf(leader))
                    _startedTerm = Math.Max(_startedTerm, leader.Term);
                _freeSince = null;
                if (change == LeaseChange.NewLeader)
                    _transitions++;
            }
            else if (_own is not null)
            {
                // This notification of a free lease is late: it predates this node's acquisition. Only a renewal
                // decides whether this node still leads.
                return;
            }
            else
            {
                _lastLeader.OnLeaseFree(sighting.Released);
                if (sighting.Released)
                    Volatile.Write(ref _lastHeld, null);
                if (before is null && _last is not null)
                    return;
                change = LeaseChange.Free;
                _freeSince ??= Clock.GetTimestamp();
            }

            Volatile.Write(ref _last, sighting);
        }

        listener.OnLeaseObserved(sighting, change);
    }

    /// <summary>
    /// Renews immediately if another term is observed during this node's term, instead of leading beside another node
    /// for a renew period. Lower fencing tokens count too, because a store without a clock issues them after it has
    /// lost its data.
    /// </summary>
    private void DoubtIfContradicted(Sighting sighting)
    {
        bool contradicts;
        lock (this)
            contradicts = _own is not null && sighting.Leader is { } leader && !leader.IsSameTerm(_own) &&
                !leader.IsSameTerm(_ownEnded);
        if (contradicts)
            context.Node.Doubt();
    }

    private TimeSpan? Gap()
    {
        if (_freeSince is { } since)
            return Clock.GetElapsedTime(since);
        return _last is { Leader: not null } last && last.EndsAt < Clock.GetTimestamp()
            ? Clock.GetElapsedTime(last.EndsAt)
            : null;
    }

    /// <summary>
    /// Whether a lease notification was overtaken by that of a later term. Once the later term's lease has expired, a
    /// lower fencing token is accepted: the store has then lost its data, along with every candidate that remembered
    /// it.
    /// </summary>
    private bool IsStale(long term) =>
        _last is { } last && term < _highestTerm &&
        Clock.GetTimestamp() < Math.Max(last.EndsAt, term <= _ownEnded?.Term ? _ownEndedExpiresAt : 0);
}
