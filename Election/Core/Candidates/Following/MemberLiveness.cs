using AspireElection.Timing;

namespace AspireElection;

/// <summary>
/// Tracks which members are alive, by when this node saw their heartbeats advance. It measures with this node's clock;
/// the timestamps from the store are only for display.
/// </summary>
internal sealed class MemberLiveness(TimeProvider clock)
{
    /// <summary>Up to this many members, a linear search is cheaper than building a dictionary.</summary>
    private const int MaxLinearSearch = 8;

    // One heartbeat entry for each current member, in the order of the member list.
    private Beat[] _beats = [];
    private volatile IReadOnlyList<Member> _all = [];
    private volatile IReadOnlyList<Member> _alive = [];
    private volatile IReadOnlyList<Member> _recent = [];

    /// <summary>The member list that the store last returned.</summary>
    public IReadOnlyList<Member> All => _all;

    /// <summary>The members whose heartbeat advanced recently.</summary>
    public IReadOnlyList<Member> Alive => _alive;

    /// <summary>The <see cref="Alive"/> members, plus those that appeared recently.</summary>
    public IReadOnlyList<Member> Recent => _recent;

    /// <summary>Each member with the timestamp of its last observed heartbeat. Only for the heartbeat loop.</summary>
    public IEnumerable<(Member Member, long At)> Heartbeats => _all.Zip(_beats, (member, beat) => (member, beat.At));

    /// <summary>Applies a member list from the store.</summary>
    /// <param name="members">All members.</param>
    /// <param name="window">How long a member counts as alive without a new heartbeat.</param>
    public void Update(IReadOnlyList<Member> members, TimeSpan window)
    {
        var now = clock.GetTimestamp();
        var (before, previousIndexOf) = (_all, CreatePreviousIndexLookup());
        var beats = new Beat[members.Count];
        for (var i = 0; i < beats.Length; i++)
        {
            var previousIndex = previousIndexOf(members[i].Id);
            var isNewMember = previousIndex < 0;
            if (isNewMember)
                beats[i] = new Beat(now, HasAdvanced: false);
            else if (before[previousIndex].LastHeartbeat == members[i].LastHeartbeat)
                beats[i] = _beats[previousIndex];
            else
                beats[i] = new Beat(now, HasAdvanced: true);
        }

        _beats = beats;
        var recent = now - window.ToTicksOf(clock);
        _recent = Filter(members, b => b.At >= recent);
        _alive = Filter(members, b => b.At >= recent && b.HasAdvanced);
        _all = members;
    }

    /// <summary>Returns a function that finds a member's index in the previous list, or -1.</summary>
    private Func<CandidateId, int> CreatePreviousIndexLookup()
    {
        var before = _all;
        if (before.Count <= MaxLinearSearch)
            return id => before.TakeWhile(m => m.Id != id).Count() is var index && index < before.Count ? index : -1;
        var indexes = before.Select((member, index) => (member.Id, index)).DistinctBy(m => m.Id)
            .ToDictionary(m => m.Id, m => m.index);
        return id => indexes.GetValueOrDefault(id, -1);
    }

    /// <summary>
    /// Filters the members by their heartbeats. Usually all match, and the list is returned without a copy.
    /// </summary>
    private IReadOnlyList<Member> Filter(IReadOnlyList<Member> members, Func<Beat, bool> predicate) =>
        _beats.All(predicate) ? members : [.. members.Where((_, at) => predicate(_beats[at]))];

    /// <summary>When a member appeared or its heartbeat last advanced, and whether it has ever advanced.</summary>
    private readonly record struct Beat(long At, bool HasAdvanced);
}
