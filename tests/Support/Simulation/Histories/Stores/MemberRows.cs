namespace AspireElection.Tests.Histories;

/// <summary>The simulated server's membership table.</summary>
internal sealed class MemberRows
{
    private readonly List<Member> _rows = [];

    public IReadOnlyList<Member> Heartbeat(Member self, DateTimeOffset now)
    {
        var before = _rows.FindIndex(m => m.Id == self.Id);
        var joined = before < 0 ? now : _rows[before].Joined;
        if (before >= 0)
            _rows.RemoveAt(before);
        // Remove members whose process has died, identified by five minutes without a heartbeat.
        _rows.RemoveAll(m => now - m.LastHeartbeat > TimeSpan.FromMinutes(5));
        _rows.Add(self with { Joined = joined, LastHeartbeat = now });
        return List();
    }

    public IReadOnlyList<Member> List() => _rows.Ranked();

    public int RemoveOlderThan(DateTimeOffset time) => _rows.RemoveAll(m => m.LastHeartbeat < time);

    public bool Remove(CandidateId id) => _rows.RemoveAll(m => m.Id == id) > 0;
}
