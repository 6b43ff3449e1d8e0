using System.Text;

namespace AspireElection.Stores.Quorum.Protocol;

/// <content>Single-server membership changes: Raft thesis, section 4.1.</content>
internal sealed partial class RaftState
{
    /// <summary>
    /// Promotes a peer from the peer list to voter. It counts toward majorities as soon as the Raft log entry for
    /// the promotion is appended.
    /// </summary>
    public Proposal MakeEligible(TimeSpan now, long term, string peer)
    {
        if (!IsLeader || Term != term)
            return Refusal.NotLeader;
        if (!_settings.Peers.Contains(peer))
            return Refusal.UnknownPeer;
        if (_eligibility.Contains(peer))
            return Refusal.AlreadyEligible;
        var leadership = _leadership!;
        // Majorities of consecutive configurations overlap, but those of configurations two changes apart need not.
        // This also applies to the lease, which is guaranteed by a majority of the configuration that confirmed it.
        if (_eligibility.ChangedAt > Commit || leadership.CurrentConfigLeaseEnd < leadership.TrustEnd)
            return Refusal.ChangePending;
        if (!leadership.IsRecentlyActive(peer, now) ||
            leadership.Followers[peer].Match + _settings.MaxEntriesPerMessage < Commit)
            return Refusal.Behind;
        var proposal = Propose(now, term, EntryKind.Eligible, Encoding.UTF8.GetBytes(peer));
        if (proposal.IsAccepted)
            leadership.EligibilityChanged();
        return proposal;
    }
}
