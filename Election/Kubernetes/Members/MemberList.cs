using System.Collections.Concurrent;
using System.Text.Json;

namespace AspireElection.Stores.Kubernetes;

/// <summary>Tracks the members of an election.</summary>
/// <remarks>
/// A heartbeat is a single request whose response lists all members. The leader skips most heartbeats: its renewals
/// show that it is alive, and a watch reports the other members to it.
/// </remarks>
internal sealed class MemberList(LeaseApi api, LeaseCache cache, MembersLease lease, WaitQueue queue)
{
    /// <summary>
    /// How many heartbeats a leader skips before it writes one. It cannot rely on its watch indefinitely, because a
    /// watch on a dead connection never ends.
    /// </summary>
    private const int MaxSkippedHeartbeats = 20;

    private readonly ConcurrentDictionary<CandidateId, DateTimeOffset> _joined = new();
    private Member? _leader;
    private int _skippedHeartbeats;

    public async ValueTask<IReadOnlyList<Member>> HeartbeatAsync(Member self, CancellationToken cancellationToken)
    {
        if (_leader == self && lease.IsWatched && _skippedHeartbeats++ < MaxSkippedHeartbeats)
        {
            lease.RecordRenewal(self.Id, api.Clock.GetTimestamp());
            return new CachedMembers(ParseMembers(lease.Latest));
        }

        var key = KeyOf(self.Id);
        if (!_joined.TryGetValue(self.Id, out var joined))
        {
            // Another client with the same incarnation may have joined earlier.
            var annotations = await lease.ReadAsync(RequestTimeout.Max, cancellationToken);
            joined = annotations.TryGetValue(key, out var text) &&
                UntrustedJson.Parse(text, LeaseJson.Default.Member) is { } existing
                ? existing.Joined
                : api.Time.Now;
        }

        var member = self with { Joined = joined, LastHeartbeat = api.Time.Now };
        var all = await lease.WriteAsync(
            [new(key, JsonSerializer.Serialize(member, LeaseJson.Default.Member))],
            RequestTimeout.Max,
            cancellationToken);
        _joined[self.Id] = joined;
        ClearLeader(self.Id);
        if (cache.Latest?.IsHeldBy(self.Id) == true)
        {
            (_leader, _skippedHeartbeats) = (self, 0);
            lease.StartWatch();
        }

        queue.RestoreMissingEntries(all);
        return ParseMembers(all);
    }

    public async ValueTask<IReadOnlyList<Member>> ListAsync(CancellationToken cancellationToken) =>
        ParseMembers(await lease.ReadAsync(RequestTimeout.Max, cancellationToken));

    public async ValueTask LeaveAsync(CandidateId id, CancellationToken cancellationToken)
    {
        _joined.TryRemove(id, out _);
        ClearLeader(id);
        await lease.WriteAsync(
            [new(KeyOf(id), null), new(QueueKeyOf(KeyOf(id)), null)], RequestTimeout.Max, cancellationToken);
    }

    /// <summary>
    /// Removes stale members and their queue entries. A waiter that is still alive re-creates its entry.
    /// </summary>
    public async ValueTask<int> RemoveStaleAsync(TimeSpan nodeTimeout, CancellationToken cancellationToken)
    {
        if (lease.IsWatched)
        {
            if (lease.Unresponsive.GetStale(nodeTimeout).Count == 0)
                return 0;
            // If the watch's connection is dead, every member appears unresponsive.
            lease.StopWatch();
        }

        var removed = await lease.RemoveAsync(
            () => WithQueueKeys(lease.Unresponsive.GetStale(nodeTimeout).Keys), cancellationToken);
        return removed.Count(k => k.StartsWith(MembersLease.MemberPrefix, StringComparison.Ordinal));
    }

    private static string KeyOf(CandidateId id) => MembersLease.MemberPrefix + MembersLease.KeyOf(id);

    /// <summary>
    /// Converts a member's annotation key to the key of its queue entry. Both key prefixes have the same length.
    /// </summary>
    private static string QueueKeyOf(string key) => MembersLease.WaiterPrefix + key[MembersLease.MemberPrefix.Length..];

    private static string[] WithQueueKeys(ICollection<string> keys) => [.. keys.Union(keys.Select(QueueKeyOf))];

    private void ClearLeader(CandidateId id)
    {
        if (_leader?.Id != id)
            return;
        _leader = null;
        lease.StopWatch();
    }

    private Member[] ParseMembers(IDictionary<string, string> all) => all
        .Where(a => a.Key.StartsWith(MembersLease.MemberPrefix, StringComparison.Ordinal))
        .Select(a => UntrustedJson.Parse(a.Value, LeaseJson.Default.Member))
        .OfType<Member>()
        .Where(m => m.Id is { NodeId: not null, Incarnation: not null })
        .Select(WithRenewalAsHeartbeat)
        .Ranked();

    private Member WithRenewalAsHeartbeat(Member member) =>
        cache.Latest is { RenewedAt: { } renewedAt } held && held.IsHeldBy(member.Id) &&
            renewedAt > member.LastHeartbeat
            ? member with { LastHeartbeat = renewedAt }
            : member;
}
