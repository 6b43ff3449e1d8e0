namespace AspireElection.Stores.Quorum.Protocol;

/// <content>Leadership transfer to the best waiting peer: Raft thesis, section 3.10.</content>
internal sealed partial class RaftState
{
    /// <summary>
    /// Releases the lease; its holder must already have stepped down. The best waiting peer is brought up to date and
    /// sent <see cref="TimeoutNow"/>, and all others are notified of the release. If no peer is waiting, or the best
    /// does not respond within <see cref="RaftSettings.CampaignTimeout"/>, the lease simply becomes free.
    /// <see cref="LeadershipLost"/> is raised on completion.
    /// </summary>
    /// <returns>False if this peer does not lead the given term or is already releasing it.</returns>
    public bool Transfer(TimeSpan now, long term)
    {
        if (_leadership is not { IsReleasing: false } leadership || leadership.Term != term)
            return false;
        StartTransfer(now, leadership, _settings.CampaignTimeout);
        return true;
    }

    private void StartTransfer(TimeSpan now, LeaderState leadership, TimeSpan timeout)
    {
        leadership.TransferDeadline = now + timeout;
        leadership.ChooseSuccessorAt = now + _settings.Slot;
        // Discard even the heartbeat rounds that were just confirmed; reporting them would extend the resigning
        // leader's trust window.
        leadership.Rounds.Clear();
        _outbox.Events.RemoveAll(e => e is RoundConfirmed);
        AppendAsLeader(EntryKind.Released, []);
        BroadcastAppend(now, leadership);
        MaybeCommit(now, leadership);
        TryCompleteTransfer(now, leadership);
    }

    private void TryCompleteTransfer(TimeSpan now, LeaderState leadership)
    {
        // Followers' responses carry their waiting candidacies, so a response still in flight may reveal a better
        // successor.
        if (now < leadership.ChooseSuccessorAt &&
            Others(_settings.Peers).Any(p => leadership.IsRecentlyActive(p, now) && !IsUpToDate(leadership, p)))
            return;
        var successor = BestSuccessor(now, leadership, upToDate: false);
        if (successor is null ? Commit == LastIndex : IsUpToDate(leadership, successor))
            CompleteTransfer(now, leadership, successor);
    }

    private string? BestSuccessor(TimeSpan now, LeaderState leadership, bool upToDate) => WaitQueue
        .Select(s => s.Id)
        .FirstOrDefault(p =>
            (p == _settings.Self || leadership.IsRecentlyActive(p, now)) && (!upToDate || IsUpToDate(leadership, p)));

    private bool IsUpToDate(LeaderState leadership, string peer) =>
        peer == _settings.Self || leadership.Followers[peer].Match == LastIndex;

    private void CompleteTransfer(TimeSpan now, LeaderState leadership, string? successor)
    {
        foreach (var peer in leadership.Followers.Keys)
        {
            Send(peer == successor
                ? new TimeoutNow(_settings.Self, peer, Term)
                : new LeaseReleased(_settings.Self, peer, Term));
        }

        _promise.Release(Term);
        BecomeFollower(now, Term, null, StepDownReason.Released);
        _outbox.Events.Add(new LeaseVacated(Term));
        ScheduleReleaseResend(now, leadership.Bid.LeaseDuration);
        // The best successor is another candidacy at this peer, which still needs a new term.
        if (successor == _settings.Self)
            StartVote(now);
    }

    private void HandleRelease(TimeSpan now, long term)
    {
        var wasBound = _promise.IsActiveAt(now);
        if (!_promise.Release(term))
            return;
        // A late response to an old campaign may have raised this peer's term while it was still bound by the now
        // released lease, so its campaign must be rescheduled in that case too.
        if (term >= Term)
            BecomeFollower(now, term, null);
        else if (wasBound && Role == RaftRole.Follower)
            ScheduleCampaign(now);
        _outbox.Events.Add(new LeaseVacated(term));
    }

    private void HandleTimeoutNow(TimeSpan now, TimeoutNow message)
    {
        HandleRelease(now, message.Term);
        if (message.Term == Term && _bid is not null && IsEligible)
            StartVote(now);
    }
}
