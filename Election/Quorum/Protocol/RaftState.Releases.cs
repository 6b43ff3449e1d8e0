namespace AspireElection.Stores.Quorum.Protocol;

/// <content>Propagates the release of a lease. A peer that misses the notification grants no vote until the lease
/// expires, so both the releasing peer and every candidate repeat it until there is a new leader.</content>
internal sealed partial class RaftState
{
    /// <summary>The upper bound of the resend delay, which doubles after each attempt.</summary>
    private static readonly TimeSpan LongestRepeatPause = TimeSpan.FromSeconds(2);

    /// <summary>
    /// How long a release is resent, which far exceeds the time to reconnect. A peer that is partitioned for longer
    /// learns of it from the next candidate.
    /// </summary>
    private static readonly TimeSpan LongestRepeating = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The term that was lost while the driver still relied on it; negative if there is none.
    /// </summary>
    private long _lostTerm = -1;
    private TimeSpan _lostLease;
    private TimeSpan _repeatAt = TimeSpan.MaxValue;
    private TimeSpan _repeatPause;
    private TimeSpan _repeatEnd;

    /// <summary>
    /// Releases a term that was reported as lost, once the driver has stepped down. A peer with a higher
    /// term can depose the leader without winning a majority, and the voters would otherwise stay bound until the lease
    /// expires.
    /// </summary>
    public void Disown(TimeSpan now, long term)
    {
        if (_lostTerm < 0 || _lostTerm != term)
            return;
        _lostTerm = -1;
        if (Leader is not null)
        {
            // A new leader implies that a majority is no longer bound. If that leader fails immediately, the next
            // candidate notifies the remaining peers.
            _promise.Release(term);
            return;
        }

        TellReleased(now, term, _lostLease);
        if (Role == RaftRole.Follower)
            PlanCampaign(now);
    }

    /// <summary>Releases the lease on behalf of a leader whose process was observed to exit on its machine.</summary>
    public void Bury(TimeSpan now, long term)
    {
        if (term != Term || Leader is null || Leader == _settings.Self)
            return;
        HearRelease(now, term);
        SendReleased();
        RepeatReleased(now, LongestRepeating);
    }

    /// <summary>Notifies all peers that this peer's term was released, unless the release is already known.</summary>
    private void TellReleased(TimeSpan now, long term, TimeSpan lease)
    {
        if (!_promise.Release(term))
            return;
        _out.Events.Add(new SeatVacated(term));
        SendReleased();
        RepeatReleased(now, lease);
    }

    private void SendReleased()
    {
        foreach (var peer in Others(_settings.Peers))
            Send(new SeatReleased(_settings.Self, peer, _promise.Released));
    }

    private void RepeatReleased(TimeSpan now, TimeSpan lease)
    {
        _repeatPause = _settings.ResendPeriod;
        _repeatAt = now + _repeatPause;
        _repeatEnd = now + (lease < LongestRepeating ? lease : LongestRepeating);
    }

    private void RepeatReleasedIfDue(TimeSpan now)
    {
        if (now < _repeatAt)
            return;
        SendReleased();
        _repeatPause = _repeatPause * 2 < LongestRepeatPause ? _repeatPause * 2 : LongestRepeatPause;
        _repeatAt = now + _repeatPause > _repeatEnd ? TimeSpan.MaxValue : now + _repeatPause;
    }
}
