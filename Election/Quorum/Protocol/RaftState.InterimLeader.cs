namespace AspireElection.Stores.Quorum.Protocol;

/// <content>Interim leaders. In the Raft paper every server campaigns; here only peers with a waiting candidacy do. If
/// none of them has an up-to-date log, no election could succeed. A voter with a more complete log therefore wins one
/// term without holding the lease, brings the other logs up to date, and transfers leadership immediately.</content>
internal sealed partial class RaftState
{
    private bool _isInterimCandidate;

    /// <summary>
    /// The candidacy of an interim leader, which is elected only to update other peers' logs. Its lease duration bounds
    /// the length of the interim term.
    /// </summary>
    private Bid InterimBid => new(int.MinValue, _settings.CampaignTimeout * 4, []);

    /// <summary>
    /// Schedules a campaign as interim leader, which only updates other peers' logs, after this peer rejected a
    /// candidate whose log is behind.
    /// </summary>
    private void CampaignAsInterim(TimeSpan now)
    {
        if (_bid is not null || _isInterimCandidate || !IsEligible)
            return;
        _isInterimCandidate = true;
        ScheduleCampaign(now);
    }

    /// <summary>
    /// Ranks a campaign as interim leader (which only updates other peers' logs) at random behind the best candidate: a
    /// waiting candidate may still be able to win, and several peers may campaign as interim leader.
    /// </summary>
    private int InterimRank() => _isInterimCandidate ? 1 + _random.Next(Eligible.Count) : 0;
}
