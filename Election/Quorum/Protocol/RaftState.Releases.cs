namespace AspireElection.Stores.Quorum.Protocol;

/// <content>Propagates the release of a lease. A peer that misses the notification grants no vote until the lease
/// expires, so both the releasing peer and every candidate repeat it until there is a new leader.</content>
internal sealed partial class RaftState
{
    /// <summary>
    /// The maximum delay between resends of a lease release notification. The delay doubles after each attempt.
    /// </summary>
    private static readonly TimeSpan MaxResendDelay = TimeSpan.FromSeconds(2);

    /// <summary>
    /// How long a lease release notification is resent, which far exceeds the time to reconnect. A peer that is
    /// partitioned for longer learns of the release from the next candidate.
    /// </summary>
    private static readonly TimeSpan MaxResendDuration = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The term that this peer lost while its candidate still acted as leader; negative if there is none.
    /// </summary>
    private long _lostTerm = -1;
    private TimeSpan _lostLeaseDuration;
    private TimeSpan _resendReleaseAt = TimeSpan.MaxValue;
    private TimeSpan _resendReleaseDelay;
    private TimeSpan _resendReleaseUntil;

    /// <summary>
    /// Releases a term that was reported as lost, once its candidate has stepped down. A peer with a higher term can
    /// depose the leader without winning a majority, and the voters would otherwise refuse to vote until the lease
    /// expires.
    /// </summary>
    public void ReleaseLostTerm(TimeSpan now, long term)
    {
        if (_lostTerm < 0 || _lostTerm != term)
            return;
        _lostTerm = -1;
        if (Leader is not null)
        {
            // A new leader implies that a majority is no longer bound by the lost term's lease. If that leader fails
            // immediately, the next candidate notifies the remaining peers of the release.
            _promise.Release(term);
            return;
        }

        AnnounceRelease(now, term, _lostLeaseDuration);
        if (Role == RaftRole.Follower)
            ScheduleCampaign(now);
    }

    /// <summary>Releases the lease on behalf of a leader whose process was observed to exit on its machine.</summary>
    public void ReleaseForExitedLeader(TimeSpan now, long term)
    {
        if (term != Term || Leader is null || Leader == _settings.Self)
            return;
        HandleRelease(now, term);
        BroadcastRelease();
        ScheduleReleaseResend(now, MaxResendDuration);
    }

    /// <summary>Notifies all peers that this peer's term was released, unless the release is already known.</summary>
    private void AnnounceRelease(TimeSpan now, long term, TimeSpan leaseDuration)
    {
        if (!_promise.Release(term))
            return;
        _outbox.Events.Add(new LeaseVacated(term));
        BroadcastRelease();
        ScheduleReleaseResend(now, leaseDuration);
    }

    private void BroadcastRelease()
    {
        foreach (var peer in Others(_settings.Peers))
            Send(new LeaseReleased(_settings.Self, peer, _promise.ReleasedTerm));
    }

    private void ScheduleReleaseResend(TimeSpan now, TimeSpan leaseDuration)
    {
        _resendReleaseDelay = _settings.ResendInterval;
        _resendReleaseAt = now + _resendReleaseDelay;
        _resendReleaseUntil = now + (leaseDuration < MaxResendDuration ? leaseDuration : MaxResendDuration);
    }

    private void ResendReleaseIfDue(TimeSpan now)
    {
        if (now < _resendReleaseAt)
            return;
        BroadcastRelease();
        _resendReleaseDelay = _resendReleaseDelay * 2 < MaxResendDelay ? _resendReleaseDelay * 2 : MaxResendDelay;
        _resendReleaseAt = now + _resendReleaseDelay > _resendReleaseUntil
            ? TimeSpan.MaxValue
            : now + _resendReleaseDelay;
    }
}
