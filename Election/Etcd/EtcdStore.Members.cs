using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using AspireElection.Timing;

namespace AspireElection.Stores.Etcd;

/// <content>Membership, with one key per member. The heartbeat reads the election state in the same request, so that a
/// follower whose watches are dead still notices a change within one lease duration.</content>
public sealed partial class EtcdStore
{
    private readonly ConcurrentDictionary<(string Election, CandidateId Id), DateTimeOffset> _joined = new();
    private readonly ConcurrentDictionary<string, HeartbeatTracker<long>> _unresponsive = new();

    /// <inheritdoc/>
    public async ValueTask<IReadOnlyList<Member>> HeartbeatAsync(Member self, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(self);
        var key = EtcdKeys.Member(self.Election, self.Id);
        if (!_joined.TryGetValue((self.Election, self.Id), out var joined))
        {
            // Another store instance may already have registered this incarnation as a member, so keep its join time.
            var before = await _client.ExecuteAsync(Txn.Of(Txn.Get(key)), cancellationToken);
            joined =
                _joined[(self.Election, self.Id)] = Parse(self.Election, before.KeyOf(0))?.Joined ?? _client.Time.Now;
        }

        var record = new JsonObject
        {
            ["joined"] = joined.ToUnixTimeMilliseconds(),
            ["beat"] = _client.Time.Now.ToUnixTimeMilliseconds(),
            ["role"] = (int)self.Role,
            ["priority"] = self.Priority,
            ["term"] = self.Term,
            ["address"] = self.Address,
        };
        var response = await _client.ExecuteAsync(
            Txn.Of(
            [
                Txn.Put(key, record.ToJsonString()),
                Txn.GetAll(EtcdKeys.Members(self.Election)),
                .. LeaseSnapshot.Operations(self.Election, limit: 1),
            ]),
            cancellationToken);
        GetCache(self.Election).Update(LeaseSnapshot.Of(response, 2));
        return RecordMembers(self.Election, response.KeysOf(1));
    }

    /// <inheritdoc/>
    public async ValueTask<IReadOnlyList<Member>> ListAsync(string election, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        return RecordMembers(
            election,
            (await _client.ExecuteAsync(Txn.Of(Txn.GetAll(EtcdKeys.Members(election))), cancellationToken)).KeysOf(0));
    }

    /// <inheritdoc/>
    public async ValueTask LeaveAsync(string election, CandidateId id, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        _joined.TryRemove((election, id), out _);
        await _client.ExecuteAsync(Txn.Of(Txn.Delete(EtcdKeys.Member(election, id))), cancellationToken);
    }

    /// <inheritdoc/>
    public async ValueTask<int> RemoveStaleAsync(
        string election, TimeSpan nodeTimeout, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        var removed = 0;
        await ListAsync(election, cancellationToken);
        foreach (var (key, modified) in GetUnresponsiveMembers(election).GetStale(nodeTimeout))
        {
            // Delete the member's key only if it is unchanged, because the member may have sent a heartbeat since it
            // was found stale.
            var removal = new Txn().IfModified(key, modified).Then(Txn.Delete(key));
            if ((await _client.ExecuteAsync(removal, cancellationToken)).Content.Succeeded)
                removed++;
        }

        return removed;
    }

    private HeartbeatTracker<long> GetUnresponsiveMembers(string election) =>
        _unresponsive.GetOrAdd(election, static (_, clock) => new(clock), _clock);

    private Member[] RecordMembers(string election, List<KeyValue> keys)
    {
        var members = keys.ConvertAll(k => (k.Key, k.Modified, Member: Parse(election, k)));
        GetUnresponsiveMembers(election)
            .Update(members.Select(m => (m.Key, m.Modified, _client.Time.Now - m.Member?.LastHeartbeat)));
        return members.Select(m => m.Member).OfType<Member>().Ranked();
    }

    private static Member? Parse(string election, KeyValue key) => KeyValue.Read(key.Value, record =>
        key.Key[EtcdKeys.Members(election).Length..].Split('#', 2) is [var node, var incarnation]
            ? new Member(
                election,
                new CandidateId(node, incarnation),
                (Role)record.Number("role"),
                (int)record.Number("priority"),
                (string?)record["address"],
                record.Number("term"),
                DateTimeOffset.FromUnixTimeMilliseconds(record.Number("joined")),
                DateTimeOffset.FromUnixTimeMilliseconds(record.Number("beat")))
            : null);
}
