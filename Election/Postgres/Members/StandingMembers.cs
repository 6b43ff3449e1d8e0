using System.Collections.Concurrent;

namespace AspireElection.Stores.Postgres;

/// <summary>
/// Members whose candidates wait in line. What they say of themselves goes with their next wait, in one round trip, and
/// what that answered is told to them when they say it again: a list that may be two waits old (20 s).
/// </summary>
internal sealed class StandingMembers(TimeProvider clock)
{
    private readonly ConcurrentDictionary<(string Election, CandidateId Id), Entry> _entries = new();

    /// <summary>All members, where <paramref name="self"/> was said with a wait not long ago; null when it is to be said now.</summary>
    public IReadOnlyList<Member>? Say(Member self)
    {
        var now = clock.GetTimestamp();
        var before = _entries.GetValueOrDefault((self.Election, self.Id));
        _entries[(self.Election, self.Id)] = new Entry(self, now, before?.Heard);
        if (before?.Heard is not { } heard || heard.Said != self)
            return null;
        // Whoever says it often may be taken off the list soon: a wait is too long for it.
        var spacing = clock.GetElapsedTime(before.SaidAt, now);
        return spacing >= WaitStatement.Longest / 1.5 && clock.GetElapsedTime(heard.At, now) < spacing * 1.5 ? new RecalledMembers(heard.Members) : null;
    }

    /// <summary>What a candidate has to say with its next wait; null when it has said nothing yet.</summary>
    public Member? Of(Candidacy candidacy) => _entries.GetValueOrDefault((candidacy.Election, candidacy.Id))?.Self;

    /// <summary>It was said with a wait, and these are all members.</summary>
    public void Heard(Member said, IReadOnlyList<Member> members)
    {
        // Where it is just saying something else, that is sent by itself.
        if (_entries.TryGetValue((said.Election, said.Id), out var before))
            _entries.TryUpdate((said.Election, said.Id), before with { Heard = new News(said, clock.GetTimestamp(), members) }, before);
    }

    public void Forget(string election, CandidateId id) => _entries.TryRemove((election, id), out _);

    private sealed record Entry(Member Self, long SaidAt, News? Heard);

    private sealed record News(Member Said, long At, IReadOnlyList<Member> Members);
}
