using System.Text;

namespace AspireElection.Stores.Quorum.Protocol;

/// <content>Single-server membership changes: Raft thesis, section 4.1.</content>
internal sealed partial class RaftState
{
    /// <summary>
    /// Promotes a peer from the peer list to voter. It counts toward majorities as soon as the entry is appended.
    /// </summary>
    public Proposal MakeEligible(TimeSpan now, long term, string peer)
    {
        if (!Leads || Term != term)
            return Refusal.NotLeader;
        if (!_settings.Peers.Contains(peer))
            return Refusal.UnknownPeer;
        if (_eligibility.Has(peer))
            return Refusal.AlreadyEligible;
        var seat = _seat!;
        // Majorities of consecutive configurations overlap, but those of configurations two changes apart need not.
        // This also applies to the lease, which is guaranteed by a majority of the configuration that confirmed it.
        if (_eligibility.ChangedAt > Commit || seat.CoveredEnd < seat.TrustEnd)
            return Refusal.ChangePending;
        if (!seat.IsInReach(peer, now) || seat.Followers[peer].Match + _settings.MostEntries < Commit)
            return Refusal.Behind;
        var proposal = Propose(now, term, EntryKind.Eligible, Encoding.UTF8.GetBytes(peer));
        if (proposal.Taken)
            seat.EligibilityChanged();
        return proposal;
    }
}
