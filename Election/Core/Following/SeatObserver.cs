using AspireElection.History;
using AspireElection.Timing;

namespace AspireElection;

/// <summary>Keeps what is known of the seat: who leads, until when, and for how long nobody did.</summary>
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

    /// <summary>The last sighting; null before the first.</summary>
    public Sighting? Last => Volatile.Read(ref _last);

    /// <summary>The last term that was seen and not shown to be released; a store that lost its data does not unmake it.</summary>
    public Sighting? LastHeld => Volatile.Read(ref _lastHeld);

    /// <summary>
    /// Another that leads; null when the seat is free or its holder has been silent for a lease beyond its end. Never this
    /// node: whether it leads is for its own trust to say, which begins after its term was seen and ends before that is told
    /// here. It would name itself as the leader that it follows.
    /// </summary>
    public Leader? Other => SeenOther.Leader;

    /// <summary>What is known of the seat at one moment: another that leads, until when, the last term that began, and how many leaders there were.</summary>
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

    /// <summary>The terms of others that were seen, released ones among them.</summary>
    public IReadOnlyList<Sighting> KnownTerms => Volatile.Read(ref _known);

    public long HighestTerm => Interlocked.Read(ref _highestTerm);

    /// <summary>What was seen of the seat before the term that begins now: who was at work, and for how long nobody has been.</summary>
    public Succession Before(Grant grant)
    {
        lock (this)
        {
            var seen = _lastLeader.Before(grant.AnchoredAt, grant.GivenBack);
            return seen with
            {
                // Who has seen nobody lead may have seen the seat free.
                Leaderless = seen.Leaderless ?? Gap(),
                CutOff = grant.GivenBack == false,
                SinceSessionEnded = grant.SinceSessionEnded,
                Ended = seen.Previous?.Term == _ended.Term ? _ended.How : null,
                Granted = Clock.GetElapsedTime(grant.AnchoredAt),
                LeadsAt = Clock.GetTimestamp(),
            };
        }
    }

    /// <summary>For how long the seat has been seen free, or its holder's end is over; null while somebody leads.</summary>
    public TimeSpan? FreeFor
    {
        get
        {
            lock (this)
                return Gap();
        }
    }

    /// <summary>Who leads in this term has ended, before its lease.</summary>
    /// <param name="term">The term.</param>
    /// <param name="how">As a transition tells it.</param>
    public void SawEnd(long term, string how)
    {
        lock (this)
        {
            _ended = (term, how);
            _lastLeader.Ended(term, Clock.GetTimestamp());
        }
    }

    /// <summary>This node was granted the seat; it need not wait to be told.</summary>
    public void Took(Leader own)
    {
        lock (this)
            _own = own;
        Take(new Sighting(own, Clock.After(Times.Lease)));
    }

    /// <summary>This node's term is over; news of it that are still on their way are old.</summary>
    /// <param name="term">The term.</param>
    /// <param name="endedAt">When trust in it ended, as a timestamp.</param>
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

    /// <summary>Observes until it is told to stop; <see cref="Stop"/> follows the cancellation.</summary>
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

    /// <summary>Ends a pause.</summary>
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
                // This node's own record of its term, rather than a copy of it out of each message.
                if (leader.IsSameTerm(_own))
                    sighting = sighting with { Leader = leader = _own! };
                if (leader.IsSameTerm(_gave) || IsOld(leader.Term))
                    return;
                // A cut or a stop of this process ends what it knows of a term, and not the term: heard of again it is no second leader.
                news = before?.Term == leader.Term ? SeatChange.Same : leader.IsSameTerm(_former) ? SeatChange.LeaderAgain : SeatChange.NewLeader;
                Volatile.Write(ref _lastHeld, sighting);
                if (!IsSelf(leader))
                    SeenTerms.Add(ref _known, sighting);
                _former = leader;
                // In a seat that it was granted while nobody waited for the answer any more, this node was never at work.
                if (_own is not null || !IsSelf(leader))
                    _lastLeader.Holds(leader, sighting.EndsAt);
                _highestTerm = Math.Max(_highestTerm, leader.Term);
                // Told as a term that it does not lead, its own could not be led after that: once false is false for good.
                if (_own is not null || !IsSelf(leader))
                    _begunTerm = Math.Max(_begunTerm, leader.Term);
                _freeSince = null;
                if (news == SeatChange.NewLeader)
                    _transitions++;
            }
            else if (_own is not null)
            {
                // The seat was free before this node was granted it, and the grant was quicker than the news. Whether
                // its own term holds is not for a sighting to say.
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
    /// Somebody else's term while this node's own lasts: it asks, instead of believing for a renew period beside somebody
    /// else. Also where the term looks old: a store without a clock of its own that lost its data gives lower numbers.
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
    /// News of an older term than the known one was overtaken on its way. Only after the known one's end is it taken
    /// seriously: then the store has lost its data together with every candidate that remembered.
    /// </summary>
    private bool IsOld(long term) =>
        _last is { } last && term < _highestTerm && Clock.GetTimestamp() < Math.Max(last.EndsAt, term <= _gave?.Term ? _gaveUntil : 0);
}
