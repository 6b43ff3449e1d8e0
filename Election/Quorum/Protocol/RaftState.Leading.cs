namespace AspireElection.Stores.Quorum.Protocol;

/// <content>The leader role: heartbeat rounds, the lease, and stepping down.</content>
internal sealed partial class RaftState
{
    private Seat? _seat;

    /// <summary>
    /// Sends a heartbeat round. Each peer that confirms it promises not to vote for another candidate for the lease
    /// duration. With a duration of zero, the round only confirms for a read that this peer was still the leader when
    /// it was sent.
    /// </summary>
    /// <returns>
    /// The round number that <see cref="RoundConfirmed"/> will report; 0 if this peer does not lead that term.
    /// </returns>
    public long Beat(TimeSpan now, long term, TimeSpan lease)
    {
        // A leader that is releasing has announced the end of its lease and must never extend it in that term.
        if (_seat is not { Releasing: false } seat || seat.Term != term)
            return 0;
        // The leader is also a voter, so it makes the promise itself before any follower can.
        _promise.Keep(now, Term, lease);
        var round = seat.Rounds.Open(now, lease);
        foreach (var peer in Others(_settings.Peers))
            SendAppend(now, seat, peer, round.Number, lease);
        Confirm(now, seat, round.Number, _settings.Self);
        return round.Number;
    }

    private void BecomeLeader(TimeSpan now)
    {
        var seat = new Seat(Term, _bid ?? ForOthers, _log.LastIndex + 1, now);
        foreach (var peer in Others(_settings.Peers))
            seat.Followers.Add(peer, new Progress(seat.FirstIndex, now));
        Role = RaftRole.Leader;
        Leader = _settings.Self;
        _campaign = null;
        _repeatAt = TimeSpan.MaxValue;
        _seat = seat;
        if (_bid is null)
        {
            GiveBack(now, seat, ForOthers.Lease);
            return;
        }

        AddOwn(EntryKind.Leader, seat.Bid.Holder);
        Beat(now, Term, seat.Bid.Lease);
        Committed(now, seat);
    }

    private void Lead(TimeSpan now, Seat seat)
    {
        if (now >= (seat.ReleaseBy ?? seat.LeaseEnd))
        {
            if (seat.Releasing)
                HandOver(now, seat, BestSuccessor(now, seat, upToDate: true));
            else
                RunOut(now, seat);
            return;
        }

        if (now >= seat.ChooseAt)
        {
            seat.ChooseAt = null;
            TryHandOver(now, seat);
        }

        if (_seat != seat || now < seat.ResendAt)
            return;
        // The driver does not renew until Elected is raised, and the first rounds may have been lost.
        if (seat is { Announced: false, Releasing: false })
            Beat(now, Term, seat.Bid.Lease);
        if (_seat == seat)
            ResendAll(now, seat);
    }

    /// <summary>
    /// Ends this peer's leadership. Lease promises outlive the term, so they are released now if the driver was never
    /// granted the term or has released it. Otherwise they remain until the driver calls <see cref="Disown"/>.
    /// </summary>
    private void Leave(TimeSpan now, Seat seat, LostBecause because)
    {
        _out.Events.Add(new Lost(seat.Term, because));
        if (seat is { Announced: true, Releasing: false })
            (_lostTerm, _lostLease) = (seat.Term, seat.Bid.Lease);
        else if (Leader is null)
            TellReleased(now, seat.Term, seat.Bid.Lease);
        else
            _promise.Release(seat.Term);
    }

    /// <summary>
    /// Steps down because no round was confirmed for a lease duration, so another peer may have been elected.
    /// </summary>
    private void RunOut(TimeSpan now, Seat seat)
    {
        _reach.Answered(1 + Others(Eligible).Count(p => seat.IsInReach(p, now)), Eligible.Count);
        BecomeFollower(now, Term, null, LostBecause.LeaseRanOut);
    }

    private void Confirm(TimeSpan now, Seat seat, long number, string from)
    {
        if (seat.Rounds.Confirm(number, from) is not { } round || round.Confirmed.Count(_eligibility.Has) < _eligibility.Majority)
            return;
        seat.Rounds.Settle(round);
        _out.Events.Add(new RoundConfirmed(Term, round.Number, round.SentAt, round.Lease));
        _reach.Answered(round.Confirmed.Count, round.Confirmed.Count);
        if (round.Lease <= TimeSpan.Zero)
            return;
        seat.Confirmed(round);
        Announce(now, seat);
    }

    /// <summary>
    /// Raises <see cref="Elected"/> once the term's first entry is committed and a lease is confirmed.
    /// </summary>
    private void Announce(TimeSpan now, Seat seat)
    {
        if (seat.Announced || seat.Releasing || Commit < seat.FirstIndex || seat.ConfirmedAt is not { } anchor)
            return;
        // Bringing the followers' logs up to date may have consumed most of the first lease.
        if (now - anchor > seat.Bid.Lease / 2 && !seat.Refreshed)
        {
            seat.Refreshed = true;
            seat.ConfirmedAt = null;
            Beat(now, Term, seat.Bid.Lease);
            return;
        }

        seat.Announced = true;
        if (_bid == seat.Bid)
            _bid = null;
        _out.Events.Add(new Elected(Term, anchor, seat.Bid.Holder));
    }
}
