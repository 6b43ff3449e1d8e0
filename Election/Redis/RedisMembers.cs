using System.Collections.Concurrent;
using System.Globalization;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>
/// Stores the members in a hash. Each field is named <c>node#incarnation</c>, and its value has one line each for the
/// join time, last heartbeat, role, priority, term and address.
/// </summary>
internal sealed class RedisMembers(RedisCalls calls)
{
    private static readonly long LatestTime = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    private readonly ConcurrentDictionary<string, Roster> _rosters = new();

    /// <param name="self">The member that sends the heartbeat.</param>
    /// <param name="stands">Whether the member is waiting for the lease.</param>
    /// <param name="cancellationToken">Cancels the wait for the response.</param>
    public async ValueTask<IReadOnlyList<Member>> HeartbeatAsync(Member self, bool stands, CancellationToken cancellationToken)
    {
        var roster = RosterOf(self.Election);
        var all = roster.WantsAll();
        RedisValue[] values =
        [
            self.Priority, (int)self.Role, self.Term, self.Address ?? string.Empty, stands ? 1 : 0,
            Roster.Head, all ? 1 : 0, self.Role == Role.Observer ? 1 : 0,
        ];
        try
        {
            var answer = (RedisResult[])(await calls.SeatAsync(
                RedisScript.Heartbeat, self.Election, self.Id.ToString(), values, RequestBound.Longest, cancellationToken))!;
            var rows = ((string[])answer[2]!).Chunk(2).Select(pair => Parse(self.Election, pair[0], pair[1], self.Id)).ToArray();
            return (int)answer[1] == 1
                ? roster.Hear(rows, (int)answer[0])
                : roster.HearFirst(rows, (int)answer[0], (int)answer[3], areAll: (int)answer[4] == 1);
        }
        finally
        {
            if (all)
                roster.WasAsked();
            // Free the roster if every response lists all members, because a process can have thousands of small
            // elections.
            if (roster.IsNeedless)
                _rosters.TryRemove(KeyValuePair.Create(self.Election, roster));
        }
    }

    public async ValueTask<IReadOnlyList<Member>> ListAsync(string election, CancellationToken cancellationToken)
    {
        var entries = await calls.AskAsync(db => db.HashGetAllAsync(RedisKeys.Members(election)), cancellationToken);
        return entries.Select(e => Parse(election, e.Name!, e.Value!)).Ranked();
    }

    public async ValueTask LeaveAsync(string election, CandidateId id, CancellationToken cancellationToken)
    {
        if (_rosters.TryGetValue(election, out var roster))
            roster.Left(id);
        await calls.SeatAsync(RedisScript.Leave, election, id.ToString(), [], RequestBound.Longest, cancellationToken);
    }

    public async ValueTask<int> RemoveStaleAsync(string election, TimeSpan nodeTimeout, CancellationToken cancellationToken)
    {
        RedisValue[] values = [nodeTimeout.TotalMilliseconds];
        var removed = (int)await calls.SeatAsync(
            RedisScript.RemoveStale, election, string.Empty, values, RequestBound.Longest, cancellationToken);
        if (removed > 0 && _rosters.TryGetValue(election, out var roster))
            roster.IsOld();
        return removed;
    }

    private Roster RosterOf(string election) => _rosters.GetOrAdd(election, static _ => new Roster());

    private static Member Parse(string election, string name, string record, CandidateId self = default)
    {
        var fields = record.Split('\n', 6);
        return new Member(
            election,
            IdOf(name, self),
            (Role)Whole(2),
            (int)Whole(3),
            fields.Length < 6 || fields[5].Length == 0 ? null : fields[5],
            Whole(4),
            Time(0),
            Time(1));

        // Other clients can write to the store, and one invalid date must not hide all members.
        DateTimeOffset Time(int field) => DateTimeOffset.FromUnixTimeMilliseconds(Math.Clamp(Whole(field), 0, LatestTime));

        long Whole(int field) =>
            field < fields.Length && long.TryParse(fields[field], CultureInfo.InvariantCulture, out var number) ? number : 0;
    }

    /// <summary>
    /// Parses a candidate ID, reusing the caller's own instance to avoid retaining copies of its strings.
    /// </summary>
    private static CandidateId IdOf(string name, CandidateId self) => SeatState.Candidate(name) is var id && id == self ? self : id;
}
