using System.Collections.Concurrent;
using System.Text.Json;

namespace AspireElection.Stores.Kubernetes;

/// <summary>Tracks the members of an election.</summary>
/// <remarks>
/// A heartbeat is a single request whose response lists all members. The leader skips most heartbeats: its renewals
/// show that it is alive, and a watch reports the other members to it.
/// </remarks>
internal sealed class MemberList(LeaseApi api, SeatCache seat, MembersLease lease, WaitingLine line)
{
    /// <summary>
    /// How many heartbeats a leader skips before it writes one. It cannot rely on its watch indefinitely, because a
    /// watch on a dead connection never ends.
    /// </summary>
    private const int MostUnwritten = 20;

    private readonly ConcurrentDictionary<CandidateId, DateTimeOffset> _joined = new();
    private Member? _leader;
    private int _unwritten;

    public async ValueTask<IReadOnlyList<Member>> HeartbeatAsync(Member self, CancellationToken cancellationToken)
    {
        if (_leader == self && lease.IsWatched && _unwritten++ < MostUnwritten)
        {
            lease.HeardOf(self.Id, api.Clock.GetTimestamp());
            return new RecalledMembers(Members(lease.Newest));
        }

        var key = KeyOf(self.Id);
        if (!_joined.TryGetValue(self.Id, out var joined))
        {
            // Another client with the same incarnation may have joined earlier.
            var before = await lease.LookAsync(RequestBound.Longest, cancellationToken);
            joined = before.TryGetValue(key, out var text) && ForeignJson.Parse(text, LeaseJson.Default.Member) is { } known ? known.Joined : api.Time.Now;
        }

        var member = self with { Joined = joined, LastHeartbeat = api.Time.Now };
        var all = await lease.WriteAsync([new(key, JsonSerializer.Serialize(member, LeaseJson.Default.Member))], RequestBound.Longest, cancellationToken);
        _joined[self.Id] = joined;
        LeadsNoMore(self.Id);
        if (seat.Newest?.IsHeldBy(self.Id) == true)
        {
            (_leader, _unwritten) = (self, 0);
            lease.Watch();
        }

        line.EnterAgain(all);
        return Members(all);
    }

    public async ValueTask<IReadOnlyList<Member>> ListAsync(CancellationToken cancellationToken) =>
        Members(await lease.LookAsync(RequestBound.Longest, cancellationToken));

    public async ValueTask LeaveAsync(CandidateId id, CancellationToken cancellationToken)
    {
        _joined.TryRemove(id, out _);
        LeadsNoMore(id);
        await lease.WriteAsync([new(KeyOf(id), null), new(PlaceOf(KeyOf(id)), null)], RequestBound.Longest, cancellationToken);
    }

    /// <summary>
    /// Removes stale members and their queue entries. A waiter that is still alive re-creates its entry.
    /// </summary>
    public async ValueTask<int> RemoveStaleAsync(TimeSpan nodeTimeout, CancellationToken cancellationToken)
    {
        if (lease.IsWatched)
        {
            if (lease.Silent.For(nodeTimeout).Count == 0)
                return 0;
            // If the watch's connection is dead, every member appears unresponsive.
            lease.EndWatch();
        }

        var removed = await lease.RemoveAsync(() => WithPlaces(lease.Silent.For(nodeTimeout).Keys), cancellationToken);
        return removed.Count(k => k.StartsWith(MembersLease.MemberPrefix, StringComparison.Ordinal));
    }

    private static string KeyOf(CandidateId id) => MembersLease.MemberPrefix + MembersLease.KeyOf(id);

    /// <summary>
    /// Converts the key of a member to the key of its queue entry. Both prefixes have the same length.
    /// </summary>
    private static string PlaceOf(string key) => MembersLease.WaiterPrefix + key[MembersLease.MemberPrefix.Length..];

    private static string[] WithPlaces(ICollection<string> keys) => [.. keys.Union(keys.Select(PlaceOf))];

    private void LeadsNoMore(CandidateId id)
    {
        if (_leader?.Id != id)
            return;
        _leader = null;
        lease.EndWatch();
    }

    private Member[] Members(IDictionary<string, string> all) => all
        .Where(a => a.Key.StartsWith(MembersLease.MemberPrefix, StringComparison.Ordinal))
        .Select(a => ForeignJson.Parse(a.Value, LeaseJson.Default.Member))
        .OfType<Member>()
        .Where(m => m.Id is { NodeId: not null, Incarnation: not null })
        .Select(AsRenewed)
        .Ranked();

    private Member AsRenewed(Member member) =>
        seat.Newest is { RenewedAt: { } renewedAt } held && held.IsHeldBy(member.Id) && renewedAt > member.LastHeartbeat
            ? member with { LastHeartbeat = renewedAt }
            : member;
}
