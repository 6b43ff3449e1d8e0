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
    private static readonly long MaxUnixMilliseconds = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    private readonly ConcurrentDictionary<string, Roster> _rosters = new();

    /// <param name="self">The member that sends the heartbeat.</param>
    /// <param name="isWaiting">Whether the member is waiting for the lease.</param>
    /// <param name="cancellationToken">Cancels the wait for the response.</param>
    public async ValueTask<IReadOnlyList<Member>> HeartbeatAsync(
        Member self, bool isWaiting, CancellationToken cancellationToken)
    {
        var roster = RosterOf(self.Election);
        var requestAll = roster.TryStartRefresh();
        RedisValue[] values =
        [
            self.Priority, (int)self.Role, self.Term, self.Address ?? string.Empty, isWaiting ? 1 : 0,
            Roster.HeadSize, requestAll ? 1 : 0, self.Role == Role.Observer ? 1 : 0, calls.HasFollowedPrimary ? 1 : 0,
        ];
        try
        {
            var result = (RedisResult[])(await calls.RunLeaseScriptAsync(
                RedisScript.Heartbeat,
                self.Election,
                self.Id.ToString(),
                values,
                RequestTimeout.Max,
                cancellationToken))!;
            var rows = ((string[])result[2]!)
                .Chunk(2)
                .Select(pair => Parse(self.Election, pair[0], pair[1], self.Id))
                .ToArray();
            return (int)result[1] == 1
                ? roster.ReplaceAll(rows, (int)result[0])
                : roster.MergeHead(rows, (int)result[0], (int)result[3], includesAllRanked: (int)result[4] == 1);
        }
        finally
        {
            if (requestAll)
                roster.EndRefresh();
            // Free the cached member list if every response lists all members, because a process can have thousands of
            // small elections.
            if (roster.IsRedundant)
                _rosters.TryRemove(KeyValuePair.Create(self.Election, roster));
        }
    }

    public async ValueTask<IReadOnlyList<Member>> ListAsync(string election, CancellationToken cancellationToken)
    {
        var entries =
            await calls.ExecuteAsync(db => db.HashGetAllAsync(RedisKeys.Members(election)), cancellationToken);
        return entries.Select(e => Parse(election, e.Name!, e.Value!)).Ranked();
    }

    public async ValueTask LeaveAsync(string election, CandidateId id, CancellationToken cancellationToken)
    {
        if (_rosters.TryGetValue(election, out var roster))
            roster.Remove(id);
        await calls.RunLeaseScriptAsync(
            RedisScript.Leave, election, id.ToString(), [], RequestTimeout.Max, cancellationToken);
    }

    public async ValueTask<int> RemoveStaleAsync(
        string election, TimeSpan nodeTimeout, CancellationToken cancellationToken)
    {
        RedisValue[] values = [nodeTimeout.TotalMilliseconds];
        var removed = (int)await calls.RunLeaseScriptAsync(
            RedisScript.RemoveStale, election, string.Empty, values, RequestTimeout.Max, cancellationToken);
        if (removed > 0 && _rosters.TryGetValue(election, out var roster))
            roster.Invalidate();
        return removed;
    }

    private Roster RosterOf(string election) => _rosters.GetOrAdd(election, static _ => new Roster());

    private static Member Parse(string election, string name, string record, CandidateId self = default)
    {
        var fields = record.Split('\n', 6);
        return new Member(
            election,
            IdOf(name, self),
            (Role)ParseField(2),
            (int)ParseField(3),
            fields.Length < 6 || fields[5].Length == 0 ? null : fields[5],
            ParseField(4),
            Time(0),
            Time(1));

        // Other clients can write to the store, and one invalid date must not hide all members.
        DateTimeOffset Time(int field) =>
            DateTimeOffset.FromUnixTimeMilliseconds(Math.Clamp(ParseField(field), 0, MaxUnixMilliseconds));

        long ParseField(int field) =>
            field < fields.Length && long.TryParse(fields[field], CultureInfo.InvariantCulture, out var number)
                ? number
                : 0;
    }

    /// <summary>
    /// Parses a candidate ID, reusing the caller's own instance to avoid retaining copies of its strings.
    /// </summary>
    private static CandidateId IdOf(string name, CandidateId self) =>
        LeaseState.ParseCandidateId(name) is var id && id == self ? self : id;
}
