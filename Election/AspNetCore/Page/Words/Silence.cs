using AspireElection.Dashboard.Watching;

namespace AspireElection.Dashboard.Words;

/// <summary>Determines which members are unresponsive.</summary>
internal static class Silence
{
    private static readonly TimeSpan Shortest = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan BeyondClocks = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Whether a member has missed its heartbeats, which are sent once per lease duration, for two lease durations. The
    /// age is measured against the newest heartbeat, because the clocks of the store and the page may differ. That
    /// cannot detect that all members are unresponsive, so the page's clock also counts, with a minute of tolerance.
    /// </summary>
    public static bool IsSilent(this ElectionPicture snapshot, Member member, DateTimeOffset now)
    {
        var limit = snapshot.LeaseLength * 2 > Shortest ? snapshot.LeaseLength * 2 : Shortest;
        var known = snapshot is { Trouble: not null, HeardAt: { } heard } ? heard : now;
        return snapshot.NewestHeartbeat - member.LastHeartbeat > limit || known - member.LastHeartbeat > limit + BeyondClocks;
    }

    /// <summary>When the leader stopped responding to probes, or null if it responds or never did.</summary>
    public static DateTimeOffset? SilentSince(this ElectionPicture snapshot, Leader leader) =>
        snapshot.Life is { } life && life.Term == leader.Term ? life.EndedAt : null;

    /// <summary>Whether another responsive candidate could take over from the leader.</summary>
    public static bool HasOthers(this ElectionPicture snapshot, Leader leader, DateTimeOffset now) =>
        snapshot.Members.Any(m => m.Role != Role.Observer && m.Id.Incarnation != leader.Incarnation && !snapshot.IsSilent(m, now));

    /// <summary>Whether the election has neither a leader nor a responsive member.</summary>
    public static bool IsDeserted(this ElectionPicture snapshot, DateTimeOffset now) =>
        snapshot is { Trouble: null, IsComplete: true, Leader: null } && snapshot.Members.All(m => snapshot.IsSilent(m, now));
}
