using AspireElection.Stores.Tests.Servers;
using Etcdserverpb;
using Grpc.Core;

namespace AspireElection.Stores.Tests.Etcd;

/// <summary>Tests a member that hangs, and later applies stale requests or returns stale responses.</summary>
public sealed class StaleMemberTests(EtcdServer server) : EtcdTests(server)
{
    [Fact]
    public async Task A_renewal_moves_to_the_next_member_if_one_responds_to_keep_alives_but_not_to_reads()
    {
        var stuck = false;
        // A stalled former etcd leader responds to keep-alives locally, but never to reads.
        await using var stale = await GrpcProxy.StartAsync(Server.ConnectionString, async (method, _) =>
        {
            if (!Volatile.Read(ref stuck))
                return null;
            if (method != "LeaseKeepAlive")
                await Task.Delay(Timeout.Infinite, Ending);
            return new LeaseKeepAliveResponse { ID = 1, TTL = (long)LongLease.TotalSeconds };
        });
        await using var sound = await GrpcProxy.StartAsync(Server.ConnectionString);
        var store = Store($"{stale.Address},{sound.Address}");
        var grant = await Acquire(store, Stand("node-1"));
        Volatile.Write(ref stuck, true);
        Assert.Equal(RenewAnswer.Renewed, await store.RenewAsync(grant.Term, LongLease, Ending));
        Assert.Equal(1, sound.Count("LeaseKeepAlive"));
    }

    [Fact]
    public async Task The_client_switches_away_from_a_learner_that_rejects_requests()
    {
        await using var learner = await GrpcProxy.StartAsync(
            Server.ConnectionString, (_, _) => throw new RpcException(new Status(StatusCode.FailedPrecondition, "the wording differs between versions")));
        var store = Store($"{learner.Address},{Server.ConnectionString}");
        var grant = await Acquire(store, Stand("node-1"));
        var asked = learner.Asked.Count;
        Assert.Equal(RenewAnswer.Renewed, await store.RenewAsync(grant.Term, LongLease, Ending));
        Assert.Equal(asked, learner.Asked.Count);
    }

    [Fact]
    public async Task A_delayed_duplicate_of_a_retried_write_does_not_overwrite_a_later_write()
    {
        var hung = new TaskCompletionSource<TxnRequest>(TaskCreationOptions.RunContinuationsAsynchronously);
        var holds = false;
        await using var slow = await GrpcProxy.StartAsync(Server.ConnectionString, async (method, message) =>
        {
            // Block the write, not the read that precedes it.
            if (Volatile.Read(ref holds) && method == "Txn" && TxnRequest.Parser.ParseFrom(message) is { Compare.Count: > 0 } write && hung.TrySetResult(write))
                await Task.Delay(Timeout.Infinite, Ending);
            return null;
        });
        var store = Store($"{slow.Address},{Server.ConnectionString}");
        var grant = await Acquire(store, Stand("node-1"));
        Volatile.Write(ref holds, true);
        await store.WriteAsync(grant.Term, "k", "first", Ending);
        await store.WriteAsync(grant.Term, "k", "second", Ending);
        var late = await hung.Task.WaitAsync(Bound);
        await EtcdFacts.AskAsync(Admin, (connection, head) => connection.Keys.TxnAsync(late, head));
        Assert.Equal("second", (await store.ReadAsync(Election, "k", Ending))["k"]);
    }

    [Fact]
    public async Task Campaigning_again_stops_the_watch_of_the_previous_term()
    {
        var doubts = 0;
        var store = Store();
        var candidacy = Stand("node-1", renewNow: () => Interlocked.Increment(ref doubts));
        var first = await Acquire(store, candidacy);
        // The first term is never released. Its key is deleted when the candidate campaigns again.
        var second = await Acquire(store, candidacy);
        Assert.Equal(RenewAnswer.Lost, await store.RenewAsync(first.Term, candidacy.LeaseDuration, Ending));
        Assert.Equal(RenewAnswer.Renewed, await store.RenewAsync(second.Term, candidacy.LeaseDuration, Ending));
        Assert.Equal(0, Volatile.Read(ref doubts));
    }
}
