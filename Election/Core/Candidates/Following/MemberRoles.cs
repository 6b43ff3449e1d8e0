namespace AspireElection;

/// <summary>
/// Corrects the roles in a member list with the observed lease. A crashed leader is listed as the leader until it is
/// removed, and a new one only from its next heartbeat, so the raw list shows two leaders or none after a failover.
/// </summary>
internal static class MemberRoles
{
    /// <param name="members">The members as of their last heartbeats.</param>
    /// <param name="self">This node.</param>
    /// <param name="role">This node's current role.</param>
    /// <param name="term">The term that this node observes.</param>
    /// <param name="leader">The current leader, which may be this node.</param>
    public static IReadOnlyList<Member> Reconcile(
        IReadOnlyList<Member> members, CandidateId self, Role role, long term, Leader? leader)
    {
        // Metrics reconcile the member roles of every election in the process, so avoid copying the list if no role
        // needs correcting.
        return members.All(m => ReferenceEquals(Corrected(m), m)) ? members : [.. members.Select(Corrected)];

        Member Corrected(Member member)
        {
            if (member.Id == self)
                return With(member, role, term);
            if (leader is not null && leader.Matches(member.Id))
                return With(member, Role.Leader, leader.Term);

            var isFormerLeader = member.Role == Role.Leader;
            return isFormerLeader ? With(member, Role.Follower, member.Term) : member;
        }
    }

    private static Member With(Member member, Role role, long term) =>
        member.Role == role && member.Term == term ? member : member with { Role = role, Term = term };
}
