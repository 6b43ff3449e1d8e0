using System.Collections.Concurrent;

namespace AspireElection.Stores.Postgres;

/// <summary>
/// Tracks the members whose candidates are waiting for a lease. Their heartbeat is sent with their next wait statement,
/// in the same round trip, and their next heartbeat call returns the member list from that response. The list may
/// therefore be two waits (20 s) old.
/// </summary>
internal sealed class StandingMembers(TimeProvider clock)
{
    private readonly ConcurrentDictionary<(string Election, CandidateId Id), Entry> _entries = new();

    /// <summary>
    /// Records a heartbeat. Returns the member list if an identical heartbeat was recently sent with a wait, or null if
    /// the caller must send the heartbeat now.
    /// </summary>
    public IReadOnlyList<Member>? Say(Member self)
    {
        var now = clock.GetTimestamp();
        var before = _entries.GetValueOrDefault((self.Election, self.Id));
        _entries[(self.Election, self.Id)] = new Entry(self, now, before?.Heard);
        if (before?.Heard is not { } heard || heard.Said != self)
            return null;
        // A member with a short heartbeat interval may also be removed as stale soon, so it cannot wait for the next
        // wait statement.
        var spacing = clock.GetElapsedTime(before.SaidAt, now);
        return spacing >= WaitStatement.Longest / 1.5 && clock.GetElapsedTime(heard.At, now) < spacing * 1.5 ? new RecalledMembers(heard.Members) : null;
    }

    /// <summary>
    /// Returns the heartbeat to send with a candidate's next wait, or null if none has been recorded yet.
    /// </summary>
    public Member? Of(Candidacy candidacy) => _entries.GetValueOrDefault((candidacy.Election, candidacy.Id))?.Self;

    /// <summary>
    /// Records that a heartbeat was sent with a wait, together with the member list that the server returned.
    /// </summary>
    public void Heard(Member said, IReadOnlyList<Member> members)
    {
        // If the member is recording a different heartbeat concurrently, that heartbeat is sent separately.
        if (_entries.TryGetValue((said.Election, said.Id), out var before))
            _entries.TryUpdate((said.Election, said.Id), before with { Heard = new News(said, clock.GetTimestamp(), members) }, before);
    }

    public void Forget(string election, CandidateId id) => _entries.TryRemove((election, id), out _);

    private sealed record Entry(Member Self, long SaidAt, News? Heard);

    private sealed record News(Member Said, long At, IReadOnlyList<Member> Members);
}
