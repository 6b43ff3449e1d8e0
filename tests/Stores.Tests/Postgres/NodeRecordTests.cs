using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Postgres;

/// <summary>Tests how leaders are recorded in <c>node_records</c>.</summary>
[Collection(SharedPostgres.Name)]
public sealed class NodeRecordTests(PostgresServer server) : PostgresFacts(server)
{
    [Fact]
    public async Task A_late_heartbeat_from_a_replaced_leader_records_it_as_a_follower()
    {
        var store = CreateStore();
        var past = await Acquire(store, CreateCandidacy("past"));
        await store.ReleaseAsync(past.Term, CancellationToken.None);
        var present = await Acquire(store, CreateCandidacy("present"));
        await SendLeaderHeartbeatAsync(present.Term);
        await SendLeaderHeartbeatAsync(past.Term);
        var members = await store.ListAsync(Election, CancellationToken.None);
        Assert.Equal("present", members.Single(m => m.Role == Role.Leader).Id.NodeId);
        Assert.Equal(Role.Follower, members.Single(m => m.Id.NodeId == "past").Role);

        async Task SendLeaderHeartbeatAsync(Term term) =>
            await store.HeartbeatAsync(
                new Member(Election, term.Candidate, Role.Leader, 0, null, term.Token), CancellationToken.None);
    }
}
