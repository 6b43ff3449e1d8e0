using AspireElection.Timing;

namespace AspireElection;

/// <summary>Derives a candidate's read-only view of the election from the state of its loops.</summary>
internal readonly struct CandidateStatus(ElectionContext context, CandidateLoop loop)
{
    public Leader? Leader => Node.Leadership is { } own ? Node.AsLeader(own) : loop.Observer.OtherLeader;

    public IReadOnlyList<Member> LiveMembers
    {
        get
        {
            var (recent, role, id) = (loop.Heartbeat.Recent, loop.Role, Node.Id);
            if (role == Role.Stopped || recent.Any(m => m.Id == id))
                return recent;
            // The address is omitted, because the application's address function may throw.
            return [new Member(context.Election, id, role, Node.Priority, null, loop.Observer.HighestTerm), .. recent];
        }
    }

    public TimeSpan StoreOutage => loop.IsRunning ? context.Health.Outage : TimeSpan.Zero;

    public TimeSpan TimeSinceLastIteration => loop.IsRunning
        ? context.Clock.GetElapsedTime(
            Math.Min(Node.LeaderLoop?.LastIterationAt ?? long.MaxValue, loop.Heartbeat.LastIterationAt))
        : TimeSpan.Zero;

    private LocalNode Node => context.Node;

    public ElectionSnapshot Snapshot()
    {
        // The observer is read before the leadership. In the other order, a snapshot could report this node's new term
        // with IsLeader false, although the node leads in that term a moment later.
        var (other, endsAt, seenTerm, transitions) = loop.Observer.View;
        var own = Node.Leadership;
        var leader = own is null ? other : Node.AsLeader(own);
        var (role, term) = (loop.RoleOf(own is not null, other), own?.Token ?? seenTerm);
        var leaseRemaining = TimeSpan.Zero;
        // This node stops trusting its own lease one safety margin before the lease expires.
        if (own is not null)
            leaseRemaining = own.TrustLeft + context.Times.Margin;
        else if (leader is not null)
            leaseRemaining = context.Clock.Until(endsAt);

        return new ElectionSnapshot(
            context.Election,
            context.Store.Kind,
            Node.Id,
            role,
            term,
            own is not null,
            leader,
            leaseRemaining,
            Node.Priority,
            transitions,
            MemberRoles.Reconcile(loop.Heartbeat.Members, Node.Id, role, term, leader))
        {
            StoreRoundTrip = loop.Heartbeat.RoundTrip,
        };
    }
}
