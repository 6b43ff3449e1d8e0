using AspireElection.Tests.Servers;
using Etcdserverpb;
using Grpc.Net.Client;

namespace AspireElection.Tests.Etcd;

/// <summary>Tests an etcd server that loses its data, its connection or its cluster members.</summary>
public sealed class LossTests(EtcdServer server) : EtcdTests(server)
{
    [Fact]
    public async Task After_data_loss_fencing_tokens_increase_and_a_candidate_waits_out_the_lease_it_observed()
    {
        var leaseDuration = TestLeases.ForDirectCalls;
        await using var dedicated = new EtcdServer();
        await dedicated.StartAsync();
        var one = Store(dedicated.ConnectionString);
        var before = await Acquire(one, CreateCandidacy("node-1", leaseDuration));
        var two = Store(dedicated.ConnectionString);
        var next = CreateCandidacy("node-2", leaseDuration);
        next.Saw(await ObserveUntilAsync(two, s => s.Leader is not null));

        await dedicated.RestartAsync(keepData: false);
        var after = await AcquireWhenAvailable(two, () => next);
        Assert.True(
            Between(before.AnchoredAt, after.AnchoredAt) >= leaseDuration - TimeSpan.FromMilliseconds(2),
            "the lease was acquired before the observed lease had expired");
        Assert.True(after.Term.Token > before.Term.Token);
        Assert.Equal(RenewAnswer.Lost, await one.RenewAsync(before.Term, leaseDuration, TestCancellation));
    }

    [Fact]
    public async Task A_term_survives_when_the_server_is_killed_and_restarted()
    {
        await using var dedicated = new EtcdServer();
        await dedicated.StartAsync();
        var renewalRequests = 0;
        var store = Store(dedicated.ConnectionString);
        var grant =
            await Acquire(store, CreateCandidacy("node-1", renewNow: () => Interlocked.Increment(ref renewalRequests)));
        dedicated.Kill();
        await dedicated.RestartAsync(keepData: true);
        await Until(
            async () => await TryRenewAsync(store, grant.Term) == RenewAnswer.Renewed,
            "the term is renewed on the restarted server");
        await Until(() => Volatile.Read(ref renewalRequests) > 0, "the leader renews immediately after reconnecting");
    }

    [Fact, AlsoTimed]
    public async Task The_next_endpoint_is_used_if_one_refuses_connections_or_hangs()
    {
        await using var unresponsive = new LoopbackListener(_ => Task.Delay(Timeout.Infinite));
        using var absent = new RefusingPort();
        foreach (var bad in (string[])[$"http://127.0.0.1:{absent.Port}", $"http://127.0.0.1:{unresponsive.Port}"])
        {
            var leaseDuration = TimingBounds.Enforced ? TimeSpan.FromSeconds(3) : LongLease;
            var store = Store($"{bad},{Server.ConnectionString}");
            var candidacy = CreateCandidacy("node-1", leaseDuration);
            var grant = await Acquire(store, candidacy);
            Assert.Equal(RenewAnswer.Renewed, await store.RenewAsync(grant.Term, leaseDuration, TestCancellation));
            await store.ReleaseAsync(grant.Term, TestCancellation);
        }
    }

    [Fact, AlsoTimed]
    public async Task A_term_survives_when_the_raft_leader_of_a_three_member_cluster_is_killed()
    {
        // The lease duration bounds the time in which etcd must elect its own next leader.
        var leaseDuration = TimeSpan.FromSeconds(TimingBounds.Enforced ? 3 : 15);
        var members = EtcdServer.Cluster(3);
        try
        {
            await Task.WhenAll(members.Select(m => m.StartAsync()));
            var addresses = string.Join(',', members.Select(m => m.ConnectionString));
            await using var leader = new Candidate(
                Election, Store(addresses), new ElectionOptions { NodeId = "n1", LeaseDuration = leaseDuration });
            await using var held = await leader.CampaignAsync().WaitAsync(WaitTimeout);
            await using var follower = new Candidate(
                Election, Store(addresses), new ElectionOptions { NodeId = "n2", LeaseDuration = leaseDuration });
            await follower.StartAsync();
            await Until(() => follower.Leader is not null, "the follower sees the leader");

            EtcdServer? raftLeader = null;
            await Until(async () => (raftLeader = await FindRaftLeaderAsync(members)) is not null, "etcd has a leader");
            raftLeader!.Kill();
            await Task.Delay(leaseDuration + TimeSpan.FromSeconds(3));
            Assert.True(held.IsTrusted, "the term must survive a change of etcd's Raft leader");
            Assert.False(follower.IsLeader);
            await leader.ResignAsync().WaitAsync(WaitTimeout);
            await follower.UntilLeadingAsync().WaitAsync(WaitTimeout + leaseDuration);
        }
        finally
        {
            foreach (var member in members)
                await member.DisposeAsync();
        }
    }

    private static async Task<EtcdServer?> FindRaftLeaderAsync(IReadOnlyList<EtcdServer> members)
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
