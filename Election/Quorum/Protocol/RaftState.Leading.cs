namespace AspireElection.Stores.Quorum.Protocol;

/// <content>The leader role: heartbeat rounds, the lease, and stepping down.</content>
internal sealed partial class RaftState
{
    private LeaderState? _leadership;

    /// <summary>
    /// Sends a heartbeat round. Each peer that confirms it promises not to vote for another candidate for the lease
    /// duration. With a duration of zero, the round only confirms for a read that this peer was still the leader when
    /// it was sent.
    /// </summary>
    /// <returns>
    /// The round number that <see cref="RoundConfirmed"/> will report; 0 if this peer does not lead that term.
    /// </returns>
    public long SendHeartbeat(TimeSpan now, long term, TimeSpan leaseDuration)
    {
        // A leader that is releasing has announced the end of its lease and must never extend it in that term.
        if (_leadership is not { IsReleasing: false } leadership || leadership.Term != term)
            return 0;
        // The leader is also a voter, so it promises not to vote for another candidate before any follower does.
        _promise.TryExtend(now, Term, leaseDuration);
        var round = leadership.Rounds.Open(now, leaseDuration);
        foreach (var peer in Others(_settings.Peers))
            SendAppend(now, leadership, peer, round.Number, leaseDuration);
        ConfirmRound(now, leadership, round.Number, _settings.Self);
        return round.Number;
    }

    private void BecomeLeader(TimeSpan now)
    {
        var leadership = new LeaderState(Term, _bid ?? InterimBid, _log.LastIndex + 1, now);
        foreach (var peer in Others(_settings.Peers))
            leadership.Followers.Add(peer, new Progress(leadership.FirstIndex, now));
        Role = RaftRole.Leader;
        Leader = _settings.Self;
        _campaign = null;
        _resendReleaseAt = TimeSpan.MaxValue;
        _leadership = leadership;
        if (_bid is null)
        {
            StartTransfer(now, leadership, InterimBid.LeaseDuration);
            return;
        }

        AppendAsLeader(EntryKind.Leader, leadership.Bid.Holder);
        SendHeartbeat(now, Term, leadership.Bid.LeaseDuration);
        MaybeCommit(now, leadership);
    }

    private void TickLeader(TimeSpan now, LeaderState leadership)
    {
        if (now >= (leadership.TransferDeadline ?? leadership.LeaseEnd))
        {
            if (leadership.IsReleasing)
                CompleteTransfer(now, leadership, BestSuccessor(now, leadership, upToDate: true));
            else
                OnLeaseExpired(now, leadership);
            return;
        }

        if (now >= leadership.ChooseSuccessorAt)
        {
            leadership.ChooseSuccessorAt = null;
            TryCompleteTransfer(now, leadership);
        }

        if (_leadership != leadership || now < leadership.ResendAt)
            return;
        // The winning candidate does not renew until Elected is raised, and the first heartbeat rounds may have been
        // lost.
        if (leadership is { IsAnnounced: false, IsReleasing: false })
            SendHeartbeat(now, Term, leadership.Bid.LeaseDuration);
        if (_leadership == leadership)
            ResendAll(now, leadership);
    }

    /// <summary>
    /// Ends this peer's leadership. The voters' lease promises outlive the term, so they are released now if the
    /// candidate was never granted the term or has released it. Otherwise they remain until
    /// <see cref="ReleaseLostTerm"/> is called.
    /// </summary>
    private void EndLeadership(TimeSpan now, LeaderState leadership, StepDownReason reason)
    {
        _outbox.Events.Add(new LeadershipLost(leadership.Term, reason));
        if (leadership is { IsAnnounced: true, IsReleasing: false })
            (_lostTerm, _lostLeaseDuration) = (leadership.Term, leadership.Bid.LeaseDuration);
        else if (Leader is null)
            AnnounceRelease(now, leadership.Term, leadership.Bid.LeaseDuration);
        else
            _promise.Release(leadership.Term);
    }

    /// <summary>
    /// Steps down because no heartbeat round was confirmed for a lease duration, so another peer may have been elected.
    /// </summary>
    private void OnLeaseExpired(TimeSpan now, LeaderState leadership)
    {
        _reachability.Update(1 + Others(Eligible).Count(p => leadership.IsRecentlyActive(p, now)), Eligible.Count);
        BecomeFollower(now, Term, null, StepDownReason.LeaseExpired);
    }

    private void ConfirmRound(TimeSpan now, LeaderState leadership, long number, string from)
    {
        if (leadership.Rounds.Confirm(number, from) is not { } round ||
            round.ConfirmedBy.Count(_eligibility.Contains) < _eligibility.Majority)
            return;
        leadership.Rounds.Complete(round);
        _outbox.Events.Add(new RoundConfirmed(Term, round.Number, round.SentAt, round.LeaseDuration));
        _reachability.Update(round.ConfirmedBy.Count, round.ConfirmedBy.Count);
        if (round.LeaseDuration <= TimeSpan.Zero)
            return;
        leadership.RecordConfirmation(round);
        AnnounceIfReady(now, leadership);
    }

    /// <summary>
    /// Raises <see cref="Elected"/> once the term's first entry is committed and a lease is confirmed.
    /// </summary>
    private void AnnounceIfReady(TimeSpan now, LeaderState leadership)
    {
        if (leadership.IsAnnounced || leadership.IsReleasing || Commit < leadership.FirstIndex ||
            leadership.ConfirmedAt is not { } anchor)
            return;
        // Bringing the followers' logs up to date may have consumed most of the first lease.
        if (now - anchor > leadership.Bid.LeaseDuration / 2 && !leadership.IsRefreshed)
        {
            leadership.IsRefreshed = true;
            leadership.ConfirmedAt = null;
            SendHeartbeat(now, Term, leadership.Bid.LeaseDuration);
            return;
        }

        leadership.IsAnnounced = true;
        if (_bid == leadership.Bid)
            _bid = null;
        _outbox.Events.Add(new Elected(Term, anchor, leadership.Bid.Holder));
    }
}
