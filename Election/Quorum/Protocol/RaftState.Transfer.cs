namespace AspireElection.Stores.Quorum.Protocol;

/// <content>Leadership transfer to the best waiting peer: Raft thesis, section 3.10.</content>
internal sealed partial class RaftState
{
    /// <summary>
    /// Releases the lease; the driver must already have stepped down. The best waiting peer is brought up to date and
    /// sent <see cref="TimeoutNow"/>, and all others are notified of the release. If no peer is waiting, or the best
    /// does not respond within <see cref="RaftSettings.CampaignTimeout"/>, the lease simply becomes free.
    /// <see cref="Lost"/> is raised on completion.
    /// </summary>
    /// <returns>False if this peer does not lead that term or is already releasing it.</returns>
    public bool Transfer(TimeSpan now, long term)
    {
        if (_seat is not { Releasing: false } seat || seat.Term != term)
            return false;
        GiveBack(now, seat, _settings.CampaignTimeout);
        return true;
    }

    private void GiveBack(TimeSpan now, Seat seat, TimeSpan within)
    {
        seat.ReleaseBy = now + within;
        seat.ChooseAt = now + _settings.Slot;
        // Discard rounds that were just confirmed as well; reporting them would extend the driver's trust window.
        seat.Rounds.Clear();
        _out.Events.RemoveAll(e => e is RoundConfirmed);
        AddOwn(EntryKind.Released, []);
        SendAll(now, seat);
        Committed(now, seat);
        TryHandOver(now, seat);
    }

    private void TryHandOver(TimeSpan now, Seat seat)
    {
        // Responses carry each peer's candidacy, so one still in flight may reveal a better successor.
        if (now < seat.ChooseAt && Others(_settings.Peers).Any(p => seat.IsInReach(p, now) && !IsUpToDate(seat, p)))
            return;
        var successor = BestSuccessor(now, seat, upToDate: false);
        if (successor is null ? Commit == LastIndex : IsUpToDate(seat, successor))
            HandOver(now, seat, successor);
    }

    private string? BestSuccessor(TimeSpan now, Seat seat, bool upToDate) => Line
        .Select(s => s.Id)
        .FirstOrDefault(p => (p == _settings.Self || seat.IsInReach(p, now)) && (!upToDate || IsUpToDate(seat, p)));

    private bool IsUpToDate(Seat seat, string peer) => peer == _settings.Self || seat.Followers[peer].Match == LastIndex;

    private void HandOver(TimeSpan now, Seat seat, string? successor)
    {
        foreach (var peer in seat.Followers.Keys)
        {
            Send(peer == successor
                ? new TimeoutNow(_settings.Self, peer, Term)
                : new SeatReleased(_settings.Self, peer, Term));
        }

        _promise.Release(Term);
        BecomeFollower(now, Term, null, LostBecause.Released);
        _out.Events.Add(new SeatVacated(Term));
        RepeatReleased(now, seat.Bid.Lease);
        // The best successor is another candidacy at this peer, which still needs a new term.
        if (successor == _settings.Self)
            StartVote(now);
    }

    private void HearRelease(TimeSpan now, long term)
    {
        var bound = _promise.HoldsAt(now);
        if (!_promise.Release(term))
            return;
        // A late response to an old campaign may have raised this peer's term while it was still bound by the promise,
        // so its campaign must be rescheduled in that case too.
        if (term >= Term)
            BecomeFollower(now, term, null);
        else if (bound && Role == RaftRole.Follower)
            PlanCampaign(now);
        _out.Events.Add(new SeatVacated(term));
    }

    private void StandAtOnce(TimeSpan now, TimeoutNow told)
    {
        HearRelease(now, told.Term);
        if (told.Term == Term && _bid is not null && IsEligible)
            StartVote(now);
    }
}
