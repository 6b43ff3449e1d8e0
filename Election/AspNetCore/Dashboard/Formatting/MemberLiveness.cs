using AspireElection.Dashboard.Watching;

namespace AspireElection.Dashboard.Formatting;

/// <summary>Determines which members are unresponsive.</summary>
internal static class MemberLiveness
{
    private static readonly TimeSpan MinTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan ClockTolerance = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Whether a member has missed its heartbeats, which are sent once per lease duration, for two lease durations. A
    /// heartbeat's age is measured against the newest heartbeat of any member, because the clocks of the store and the
    /// election page may differ. That comparison cannot detect that all members are unresponsive, so the page's clock
    /// also counts, with a minute of tolerance. A member that this page has killed is unresponsive immediately.
    /// </summary>
    public static bool IsUnresponsive(this MonitorSnapshot snapshot, Member member, DateTimeOffset now)
    {
        // While a killed leader holds the lease, the probes report it, with the time until the failover.
        if (snapshot.Killed.Contains(member.Id) && !snapshot.IsLedBy(member))
            return true;

        var timeout = HeartbeatTimeout(snapshot);
        var knownUntil = snapshot is { Outage: not null, LastResponseAt: { } lastResponseAt } ? lastResponseAt : now;
        return snapshot.NewestHeartbeat - member.LastHeartbeat > timeout ||
            knownUntil - member.LastHeartbeat > timeout + ClockTolerance;
    }

    /// <summary>
    /// Whether a member's term has ended since its last heartbeat. That heartbeat can be older than the term, and then
    /// still says "follower" of a process that has died as the leader.
    /// </summary>
    public static bool IsFormerLeader(this MonitorSnapshot snapshot, Member member)
    {
        if (snapshot.IsLedBy(member))
            return false;
        if (member.Role == Role.Leader)
            return true;

        var vacancy = snapshot.Vacancy ?? snapshot.PreviousVacancy;
        if (vacancy?.PreviousLeader?.Matches(member.Id) == true && vacancy.Since > member.LastHeartbeat)
            return true;

        return snapshot.History.Any(next => next.PreviousNode == member.Id.NodeId && next.At > member.LastHeartbeat);
    }

    /// <summary>When the leader stopped responding to probes, or null if it responds or never did.</summary>
    public static DateTimeOffset? UnresponsiveSince(this MonitorSnapshot snapshot, Leader leader) =>
        snapshot.Liveness is { } liveness && liveness.Term == leader.Term ? liveness.EndedAt : null;

    /// <summary>Whether another responsive candidate could take over from the leader.</summary>
    public static bool HasOtherCandidates(this MonitorSnapshot snapshot, Leader leader, DateTimeOffset now) =>
        snapshot.Members.Any(m =>
            m.Role != Role.Observer && m.Id.Incarnation != leader.Incarnation && !snapshot.IsUnresponsive(m, now));

    /// <summary>Whether a responsive node is on standby, and no other responsive node could lead.</summary>
    public static bool AreAllCandidatesOnStandby(this MonitorSnapshot snapshot, DateTimeOffset now) =>
        snapshot.Members.Where(m => !snapshot.IsUnresponsive(m, now)).ToList() is var live
        && live.Exists(m => m.IsStandby) && live.TrueForAll(m => m.Role == Role.Observer);

    /// <summary>Formats the exceptional members, as in <c> (1 unresponsive, 2 on standby)</c>, or nothing.</summary>
    public static string MemberNotes(this MonitorSnapshot snapshot, DateTimeOffset now)
    {
        var unresponsive = snapshot.Members.Count(m => snapshot.IsUnresponsive(m, now));
        var standby = snapshot.Members.Count(m => m.IsStandby && !snapshot.IsUnresponsive(m, now));
        return (unresponsive, standby) switch
        {
            (0, 0) => "",
            (_, 0) => $" ({unresponsive} unresponsive)",
            (0, _) => $" ({standby} on standby)",
            _ => $" ({unresponsive} unresponsive, {standby} on standby)",
        };
    }

    /// <summary>Whether the election has neither a leader nor a responsive member.</summary>
    public static bool HasNoLiveNodes(this MonitorSnapshot snapshot, DateTimeOffset now) =>
        snapshot is { Outage: null, IsComplete: true, Leader: null } &&
        snapshot.Members.All(m => snapshot.IsUnresponsive(m, now)) &&
        (snapshot.IsUnused || !AwaitsHeartbeats(snapshot, now));

    /// <summary>Whether running nodes may be missing, because the store was unavailable or has lost its data.</summary>
    public static bool AwaitsHeartbeats(this MonitorSnapshot snapshot, DateTimeOffset now)
    {
        // A leader that stops releases its lease, and one that crashes stays a member.
        var lostAt = snapshot is { Members: [], Vacancy: { PreviousLeader: not null, Released: false } vacancy }
            ? vacancy.Since
            : DateTimeOffset.MinValue;
        var timeout = HeartbeatTimeout(snapshot);
        return now - snapshot.RecoveredAt < timeout || now - lostAt < timeout;
    }

    private static TimeSpan HeartbeatTimeout(MonitorSnapshot snapshot) =>
        snapshot.LeaseDuration * 2 > MinTimeout ? snapshot.LeaseDuration * 2 : MinTimeout;
}
