using AspireElection.Timing;

namespace AspireElection.Partitions;

/// <summary>Tracks which nodes of a partitioned service still report, by this node's clock. Not thread-safe.</summary>
/// <param name="clock">This node's clock.</param>
/// <param name="self">This node, or null if it only reads the member list.</param>
internal sealed class Roster(TimeProvider clock, CandidateId? self)
{
    /// <summary>How far a reader's wall clock may be ahead of the store's without making all nodes look dead.</summary>
    private static readonly TimeSpan MaxClockSkew = TimeSpan.FromSeconds(30);

    private Dictionary<CandidateId, Entry> _entries = [];
    private long _updatedAt = clock.GetTimestamp();

    /// <summary>The nodes that have reported within their timeout, in the same order on every node.</summary>
    public IReadOnlyList<PartitionMember> Responsive { get; private set; } = [];

    /// <summary>Increases whenever a node appears, disappears or reports something new.</summary>
    public long Revision { get; private set; }

    /// <summary>When the set of nodes that accept partitions last changed.</summary>
    public long ChangedAt { get; private set; } = clock.GetTimestamp();

    /// <summary>Whether the store lists a node that no longer reports.</summary>
    public bool HasUnresponsive => _entries.Count > Responsive.Count;

    /// <summary>Whether another node accepts partitions.</summary>
    public bool HasAvailablePeer => Responsive.Any(member => member.Id != self && member.Report.IsAvailable);

    /// <summary>Whether the store lists the node. A node that stops in order removes itself.</summary>
    public bool Lists(CandidateId node) => _entries.ContainsKey(node);

    /// <summary>Returns the node if it is responsive.</summary>
    public PartitionMember? Find(CandidateId? node) =>
        node is { } id && _entries.GetValueOrDefault(id) is { IsResponsive: true } entry ? entry.Member : null;

    /// <summary>Returns how long the node has accepted partitions without interruption.</summary>
    public TimeSpan AvailableFor(CandidateId node) =>
        _entries.GetValueOrDefault(node)?.AvailableSince is { } since ? clock.GetElapsedTime(since) : TimeSpan.Zero;

    public void Update(IReadOnlyList<Member> members)
    {
        var (now, storeTime) = (clock.GetTimestamp(), EstimateStoreTime(members));
        Dictionary<CandidateId, Entry> entries = [];
        foreach (var member in members)
        {
            if (Track(member, _entries.GetValueOrDefault(member.Id), now, storeTime) is { } entry)
                entries[member.Id] = entry;
        }

        if (Differ(entries, static entry => entry.AvailableSince))
            ChangedAt = now;
        if (Differ(entries, static entry => entry.IsResponsive ? entry.Text : null))
            Revision++;
        (_entries, _updatedAt) = (entries, now);
        var responsive = entries.Values.Where(entry => entry.IsResponsive).Select(entry => entry.Member).ToArray();
        Array.Sort(responsive, static (one, other) => Rank.Compare(0, one.Id, 0, other.Id));
        Responsive = responsive;
    }

    private DateTimeOffset EstimateStoreTime(IReadOnlyList<Member> members) =>
        members.FirstOrDefault(member => member.Id == self)?.LastHeartbeat ??
        members.Select(member => member.LastHeartbeat).Append(clock.GetUtcNow() - MaxClockSkew).Max();

    private Entry? Track(Member member, Entry? previous, long now, DateTimeOffset storeTime)
    {
        var report = previous?.Text == member.Address ? previous?.Member.Report : NodeReport.Parse(member.Address);
        if (report is null)
            return null;
        var timeout = report.Timeout.ToTicksOf(clock);
        var isNew = previous?.Member.ReportedAt != member.LastHeartbeat;
        // After an outage of the store, the other nodes need time to report again. They get it once.
        var getsGrace = !isNew && self is not null && previous is { IsResponsive: true, HadGrace: false } &&
            now - _updatedAt > timeout / 2;
        long heardAt;
        if (previous is null || (self is null && isNew))
            heardAt = storeTime - member.LastHeartbeat > report.Timeout ? now - timeout - 1 : now;
        else
            heardAt = isNew || getsGrace ? now : previous.HeardAt;
        var isResponsive = now - heardAt <= timeout;
        return new Entry(
            new PartitionMember(member.Id, report, member.LastHeartbeat, member.Role == Role.Leader),
            member.Address!,
            heardAt,
            isResponsive,
            isResponsive && report.IsAvailable ? previous?.AvailableSince ?? now : null,
            getsGrace || (!isNew && previous!.HadGrace));
    }

    private bool Differ<T>(Dictionary<CandidateId, Entry> entries, Func<Entry, T?> select) =>
        entries.Keys.Concat(_entries.Keys).Any(id => !EqualityComparer<T>.Default.Equals(
            entries.TryGetValue(id, out var next) ? select(next) : default,
            _entries.TryGetValue(id, out var last) ? select(last) : default));

    private sealed record Entry(
        PartitionMember Member, string Text, long HeardAt, bool IsResponsive, long? AvailableSince, bool HadGrace);
}
