using AspireElection.Tests.Servers;
using Etcdserverpb;
using Grpc.Core;

namespace AspireElection.Tests.Etcd;

/// <summary>
/// Tests an etcd cluster member that hangs, and later applies stale requests or returns stale responses.
/// </summary>
public sealed class StaleMemberTests(EtcdServer server) : EtcdTests(server)
{
    [Fact]
    public async Task A_renewal_moves_to_the_next_etcd_member_if_one_responds_to_keep_alives_but_not_to_reads()
    {
        var stuck = false;
        // A stalled former etcd leader responds to keep-alives locally, but never to reads.
        await using var stale = await GrpcProxy.StartAsync(Server.ConnectionString, async (method, _) =>
        {
            if (!Volatile.Read(ref stuck))
                return null;
            if (method != "LeaseKeepAlive")
                await Task.Delay(Timeout.Infinite, TestCancellation);
            return new LeaseKeepAliveResponse { ID = 1, TTL = (long)LongLease.TotalSeconds };
        });
        await using var healthy = await GrpcProxy.StartAsync(Server.ConnectionString);
        var store = Store($"{stale.Address},{healthy.Address}");
        var grant = await Acquire(store, CreateCandidacy("node-1"));
        Volatile.Write(ref stuck, true);
        Assert.Equal(RenewAnswer.Renewed, await store.RenewAsync(grant.Term, LongLease, TestCancellation));
        Assert.Equal(1, healthy.Count("LeaseKeepAlive"));
    }

    [Fact]
    public async Task The_client_switches_away_from_a_learner_that_rejects_requests()
    {
        await using var learner = await GrpcProxy.StartAsync(
            Server.ConnectionString,
            (_, _) =>
                throw new RpcException(
                    new Status(StatusCode.FailedPrecondition, "the wording differs between versions")));
        var store = Store($"{learner.Address},{Server.ConnectionString}");
        var grant = await Acquire(store, CreateCandidacy("node-1"));
        var requestCount = learner.Requests.Count;
        Assert.Equal(RenewAnswer.Renewed, await store.RenewAsync(grant.Term, LongLease, TestCancellation));
        Assert.Equal(requestCount, learner.Requests.Count);
    }

    [Fact]
    public async Task A_delayed_duplicate_of_a_retried_write_does_not_overwrite_a_later_write()
    {
        var hung = new TaskCompletionSource<TxnRequest>(TaskCreationOptions.RunContinuationsAsynchronously);
        var isBlocking = false;
        await using var slow = await GrpcProxy.StartAsync(Server.ConnectionString, async (method, message) =>
        {
            // Block the write, not the read that precedes it.
            if (Volatile.Read(ref isBlocking) && method == "Txn" &&
                TxnRequest.Parser.ParseFrom(message) is { Compare.Count: > 0 } write && hung.TrySetResult(write))
                await Task.Delay(Timeout.Infinite, TestCancellation);
            return null;
        });
        var store = Store($"{slow.Address},{Server.ConnectionString}");
        var grant = await Acquire(store, CreateCandidacy("node-1"));
        Volatile.Write(ref isBlocking, true);
        await store.WriteAsync(grant.Term, "k", "first", TestCancellation);
        await store.WriteAsync(grant.Term, "k", "second", TestCancellation);
        var late = await hung.Task.WaitAsync(WaitTimeout);
        await EtcdHelpers.SendAsync(Admin, (connection, callOptions) => connection.Keys.TxnAsync(late, callOptions));
        Assert.Equal("second", (await store.ReadAsync(Election, "k", TestCancellation))["k"]);
    }

    [Fact]
    public async Task Campaigning_again_stops_the_watch_of_the_previous_term()
    {
        var renewalRequests = 0;
        var store = Store();
        var candidacy = CreateCandidacy("node-1", renewNow: () => Interlocked.Increment(ref renewalRequests));
        var first = await Acquire(store, candidacy);
        // The first term is never released. Its queue key is deleted when the candidate campaigns again.
        var second = await Acquire(store, candidacy);
        Assert.Equal(RenewAnswer.Lost, await store.RenewAsync(first.Term, candidacy.LeaseDuration, TestCancellation));
        Assert.Equal(
            RenewAnswer.Renewed, await store.RenewAsync(second.Term, candidacy.LeaseDuration, TestCancellation));
        Assert.Equal(0, Volatile.Read(ref renewalRequests));
    }
}
