using AspireElection.Stores.Tests.Servers;
using Etcdserverpb;
using Grpc.Core;

namespace AspireElection.Stores.Tests.Etcd;

/// <summary>A member that hangs, and later does or says what is of the past.</summary>
public sealed class StaleMemberTests(EtcdServer server) : EtcdTests(server)
{
    [Fact]
    public async Task A_lease_is_not_kept_at_a_member_that_does_not_answer_a_read()
    {
        var stuck = false;
        // A former leader of etcd that is stuck answers keep-alives of itself, and no read.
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
    public async Task A_member_that_refuses_as_a_learner_is_left()
    {
        await using var learner = await GrpcProxy.StartAsync(
            Server.ConnectionString, (_, _) => throw new RpcException(new Status(StatusCode.FailedPrecondition, "in other words each version")));
        var store = Store($"{learner.Address},{Server.ConnectionString}");
        var grant = await Acquire(store, Stand("node-1"));
        var asked = learner.Asked.Count;
        Assert.Equal(RenewAnswer.Renewed, await store.RenewAsync(grant.Term, LongLease, Ending));
        Assert.Equal(asked, learner.Asked.Count);
    }

    [Fact]
    public async Task A_write_that_hung_and_was_done_elsewhere_does_not_come_again_after_a_later_one()
    {
        var hung = new TaskCompletionSource<TxnRequest>(TaskCreationOptions.RunContinuationsAsynchronously);
        var holds = false;
        await using var slow = await GrpcProxy.StartAsync(Server.ConnectionString, async (method, message) =>
        {
            // The write, not the look before it.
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
    public async Task An_older_term_of_the_same_candidate_is_watched_no_more()
    {
        var doubts = 0;
        var store = Store();
        var candidacy = Stand("node-1", renewNow: () => Interlocked.Increment(ref doubts));
        var first = await Acquire(store, candidacy);
        // It ended in silence; its key is taken away when its candidate stands again.
        var second = await Acquire(store, candidacy);
        Assert.Equal(RenewAnswer.Lost, await store.RenewAsync(first.Term, candidacy.LeaseDuration, Ending));
        Assert.Equal(RenewAnswer.Renewed, await store.RenewAsync(second.Term, candidacy.LeaseDuration, Ending));
        Assert.Equal(0, Volatile.Read(ref doubts));
    }
}
