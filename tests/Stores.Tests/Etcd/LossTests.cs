using AspireElection.Stores.Tests.Servers;
using Etcdserverpb;
using Grpc.Net.Client;

namespace AspireElection.Stores.Tests.Etcd;

/// <summary>A server that loses its data, its connection or its members.</summary>
public sealed class LossTests(EtcdServer server) : EtcdTests(server)
{
    [Fact]
    public async Task Over_a_restart_into_nothing_tokens_grow_and_who_was_told_an_end_keeps_to_it()
    {
        var lease = TestLeases.ForDirectCalls;
        await using var own = new EtcdServer();
        await own.StartAsync();
        var one = Store(own.ConnectionString);
        var before = await Acquire(one, Stand("node-1", lease));
        var two = Store(own.ConnectionString);
        var next = Stand("node-2", lease);
        next.Saw(await SightedAsync(two, s => s.Leader is not null));

        await own.RestartAsync(keepData: false);
        var after = await AcquireOnceBack(two, () => next);
        Assert.True(Between(before.AnchoredAt, after.AnchoredAt) >= lease - TimeSpan.FromMilliseconds(2), "the seat was taken before the end that was told");
        Assert.True(after.Term.Token > before.Term.Token);
        Assert.Equal(RenewAnswer.Lost, await one.RenewAsync(before.Term, lease, Ending));
    }

    [Fact]
    public async Task A_term_outlives_a_server_that_is_killed_and_started_again()
    {
        await using var own = new EtcdServer();
        await own.StartAsync();
        var doubts = 0;
        var store = Store(own.ConnectionString);
        var grant = await Acquire(store, Stand("node-1", renewNow: () => Interlocked.Increment(ref doubts)));
        own.Kill();
        await own.RestartAsync(keepData: true);
        await Until(async () => await TryRenewAsync(store, grant.Term) == RenewAnswer.Renewed, "the term is renewed on the server that is back");
        await Until(() => Volatile.Read(ref doubts) > 0, "the leader renews at once when the connection is back");
    }

    [Fact]
    public async Task The_next_endpoint_is_asked_where_one_refuses_and_where_one_hangs()
    {
        await using var mute = new LoopbackListener(_ => Task.Delay(Timeout.Infinite));
        using var absent = new RefusingPort();
        foreach (var bad in (string[])[$"http://127.0.0.1:{absent.Port}", $"http://127.0.0.1:{mute.Port}"])
        {
            var lease = TimingBounds.Enforced ? TimeSpan.FromSeconds(3) : LongLease;
            var store = Store($"{bad},{Server.ConnectionString}");
            var candidacy = Stand("node-1", lease);
            var grant = await Acquire(store, candidacy);
            Assert.Equal(RenewAnswer.Renewed, await store.RenewAsync(grant.Term, lease, Ending));
            await store.ReleaseAsync(grant.Term, Ending);
        }
    }

    [Fact]
    public async Task Of_a_cluster_of_three_the_leader_may_be_killed()
    {
        // The lease duration bounds the time in which etcd must elect its own next leader.
        var lease = TimeSpan.FromSeconds(TimingBounds.Enforced ? 3 : 15);
        var members = EtcdServer.Cluster(3);
        try
        {
            await Task.WhenAll(members.Select(m => m.StartAsync()));
            var addresses = string.Join(',', members.Select(m => m.ConnectionString));
            await using var leader = new Candidate(Election, Store(addresses), new ElectionOptions { NodeId = "n1", LeaseDuration = lease });
            await using var held = await leader.CampaignAsync().WaitAsync(Bound);
            await using var follower = new Candidate(Election, Store(addresses), new ElectionOptions { NodeId = "n2", LeaseDuration = lease });
            await follower.StartAsync();
            await Until(() => follower.Leader is not null, "it follows");

            EtcdServer? raftLeader = null;
            await Until(async () => (raftLeader = await LeaderOfAsync(members)) is not null, "etcd has a leader");
            raftLeader!.Kill();
            await Task.Delay(lease + TimeSpan.FromSeconds(3));
            Assert.True(held.IsTrusted, "the term goes on over a change of etcd's own leader");
            Assert.False(follower.IsLeader);
            await leader.ResignAsync().WaitAsync(Bound);
            await follower.UntilLeadingAsync().WaitAsync(Bound + lease);
        }
        finally
        {
            foreach (var member in members)
                await member.DisposeAsync();
        }
    }

    private static async Task<EtcdServer?> LeaderOfAsync(IReadOnlyList<EtcdServer> members)
    {
        foreach (var member in members)
        {
            using var channel = GrpcChannel.ForAddress(member.ConnectionString);
            var status = await new Maintenance.MaintenanceClient(channel).StatusAsync(new StatusRequest());
            if (status.Leader == status.Header.MemberId)
                return member;
        }

        return null;
    }
}
