using AspireElection.Stores.Etcd;
using AspireElection.Tests.Servers;
using Etcdserverpb;

namespace AspireElection.Tests.Etcd;

/// <summary>Tests the queue: which candidate is woken, which one yields, and which one keeps its position.</summary>
public sealed class QueueTests(EtcdServer server) : EtcdTests(server)
{
    [Fact]
    public async Task A_release_wakes_only_the_next_candidate()
    {
        const int Waiters = 6;
        // No keep-alive may fall due while requests are counted.
        var leaseDuration = TimeSpan.FromMinutes(5);
        var leading = Store();
        var held = await Acquire(leading, CreateCandidacy("leader", leaseDuration));
        var proxies = new List<GrpcProxy>();
        try
        {
            var waiting = new List<Task<Grant>>();
            for (var i = 0; i < Waiters; i++)
            {
                proxies.Add(await GrpcProxy.StartAsync(Server.ConnectionString));
                waiting.Add(Campaign(Store(proxies[i].Address), CreateCandidacy($"node-{i}", leaseDuration)));
                await UntilQueueLength(i + 2);
            }

            await Until(() => proxies.All(p => p.Count("Watch") == 1), "every candidate has a watch");
            var before = proxies.ConvertAll(p => p.Requests.Count);
            await leading.ReleaseAsync(held.Term, TestCancellation);
            await waiting[0].WaitAsync(WaitTimeout);
            await Task.Delay(TimeSpan.FromMilliseconds(300));
            Assert.True(proxies[0].Requests.Count > before[0]);
            Assert.Equal(before.Skip(1), proxies.Skip(1).Select(p => p.Requests.Count));
        }
        finally
        {
            foreach (var proxy in proxies)
                await proxy.DisposeAsync();
        }
    }

    [Fact]
    public async Task A_candidate_does_not_yield_to_a_higher_priority_one_queued_behind_an_etcdctl_candidate()
    {
        var store = Store();
        var held = await Acquire(store, CreateCandidacy("leader"));
        var lowPriority = Campaign(store, CreateCandidacy("worse"));
        await UntilQueueLength(2);
        await using var etcdctl = StartEtcdctl("foreign");
        await UntilQueueLength(3);
        var highPriority = Campaign(store, CreateCandidacy("better", priority: 9));
        await UntilQueueLength(4);
        await store.ReleaseAsync(held.Term, TestCancellation);
        var first = await lowPriority.WaitAsync(WaitTimeout);
        await store.ReleaseAsync(first.Term, TestCancellation);
        await Until(() => etcdctl.Output.Contains("foreign"), "the external candidate leads");
        Assert.False(highPriority.IsCompleted);
        etcdctl.Stop();
        await etcdctl.WaitForExitAsync();
        await highPriority.WaitAsync(WaitTimeout);
    }

    [Fact]
    public async Task A_candidate_that_stalls_while_it_yields_misses_a_release_and_then_rejoins_the_queue()
    {
        var joins = 0;
        var stall = new TaskCompletionSource();
        await using var proxy = await GrpcProxy.StartAsync(Server.ConnectionString, async (method, message) =>
        {
            var isJoin = method == "Txn" &&
                TxnRequest.Parser.ParseFrom(message).Success is [{ RequestPut.Lease: not 0 }, ..];
            if (isJoin && Interlocked.Increment(ref joins) > 1)
                await stall.Task;
            return null;
        });
        var store = Store();
        var held = await Acquire(store, CreateCandidacy("leader"));
        var stalled = Campaign(Store(proxy.Address), CreateCandidacy("stalled", priority: 2));
        await UntilQueueLength(2);
        var best = Campaign(store, CreateCandidacy("best", priority: 3));
        await UntilQueueLength(3);
        var worst = Campaign(store, CreateCandidacy("worst", priority: 1));
        await UntilQueueLength(4);

        await store.ReleaseAsync(held.Term, TestCancellation);
        await store.ReleaseAsync((await best.WaitAsync(WaitTimeout)).Term, TestCancellation);
        var early = await worst.WaitAsync(WaitTimeout);
        stall.SetResult();
        await UntilQueueLength(2);
        Assert.False(stalled.IsCompleted);

        await store.ReleaseAsync(early.Term, TestCancellation);
        Assert.True((await stalled.WaitAsync(WaitTimeout)).Term.Token > early.Term.Token);
    }

    [Fact, AlsoTimed]
    public async Task A_dead_higher_priority_candidate_delays_the_election_by_at_most_its_lease_duration()
    {
        var leaseDuration = TestLeases.ForDirectCalls;
        var store = Store();
        var held = await Acquire(store, CreateCandidacy("leader"));
        var lowPriority = Campaign(store, CreateCandidacy("worse", leaseDuration));
        await UntilQueueLength(2);
        // This queue entry is never renewed, as if its process had been killed.
        var (dead, _) = await Admin.GrantAsync(leaseDuration, default);
        await EtcdHelpers.PutAsync(
            Admin,
            EtcdKeys.QueueEntry(Election, dead),
            QueueRecord.ValueOf(CreateCandidacy("dead", priority: 9)),
            dead);
        await store.ReleaseAsync(held.Term, TestCancellation);
        await lowPriority.WaitAsync(TimingBounds.Limit(leaseDuration + MaxExpiryDelay * 2));
    }

    [Fact]
    public async Task A_watch_on_compacted_history_ends_with_an_error_that_names_the_cause()
    {
        var held = await Acquire(Store(), CreateCandidacy("leader"));
        var snapshot = await ReadSnapshotAsync();
        await EtcdHelpers.PutAsync(Admin, "elsewhere", "");
        await EtcdHelpers.SendAsync(Admin, (connection, callOptions) =>
            connection.Keys.CompactAsync(new CompactionRequest { Revision = snapshot.Revision + 1 }, callOptions));
        using var watch =
            new WatchStream(Admin, snapshot.Term!.Key, 1, _ => Assert.Fail("The watch reported an event."), () => { });
        await Until(() => watch.Error is not null, "the watch ends");
        Assert.Contains("compacted", watch.Error!.Message, StringComparison.Ordinal);
        Assert.Equal("leader", held.Term.Candidate.NodeId);
    }
}
