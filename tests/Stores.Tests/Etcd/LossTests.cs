using AspireElection.Stores.Tests.Servers;
using Etcdserverpb;
using Grpc.Net.Client;

namespace AspireElection.Stores.Tests.Etcd;

/// <summary>Tests a server that loses its data, its connection or its members.</summary>
public sealed class LossTests(EtcdServer server) : EtcdTests(server)
{
    [Fact]
    public async Task After_a_data_loss_tokens_increase_and_a_candidate_waits_out_the_lease_it_observed()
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
        Assert.True(Between(before.AnchoredAt, after.AnchoredAt) >= lease - TimeSpan.FromMilliseconds(2), "the lease was acquired before the observed lease had expired");
        Assert.True(after.Term.Token > before.Term.Token);
        Assert.Equal(RenewAnswer.Lost, await one.RenewAsync(before.Term, lease, Ending));
    }

    [Fact]
    public async Task A_term_survives_when_the_server_is_killed_and_restarted()
    {
        await using var own = new EtcdServer();
        await own.StartAsync();
        var doubts = 0;
        var store = Store(own.ConnectionString);
        var grant = await Acquire(store, Stand("node-1", renewNow: () => Interlocked.Increment(ref doubts)));
        own.Kill();
        await own.RestartAsync(keepData: true);
        await Until(async () => await TryRenewAsync(store, grant.Term) == RenewAnswer.Renewed, "the term is renewed on the restarted server");
        await Until(() => Volatile.Read(ref doubts) > 0, "the leader renews immediately after reconnecting");
    }

    [Fact]
    public async Task The_next_endpoint_is_used_if_one_refuses_connections_or_hangs()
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
    public async Task A_term_survives_when_the_raft_leader_of_a_three_member_cluster_is_killed()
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
            await Until(() => follower.Leader is not null, "the follower sees the leader");

            EtcdServer? raftLeader = null;
            await Until(async () => (raftLeader = await LeaderOfAsync(members)) is not null, "etcd has a leader");
            raftLeader!.Kill();
            await Task.Delay(lease + TimeSpan.FromSeconds(3));
            Assert.True(held.IsTrusted, "the term must survive a change of etcd's Raft leader");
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
