using AspireElection.Stores.Etcd;
using AspireElection.Stores.Tests.Servers;
using Etcdserverpb;

namespace AspireElection.Stores.Tests.Etcd;

/// <summary>Tests the queue: which candidate is woken, which one yields, and which one keeps its position.</summary>
public sealed class LineTests(EtcdServer server) : EtcdTests(server)
{
    [Fact]
    public async Task A_release_wakes_only_the_next_candidate()
    {
        const int Waiters = 6;
        // No keep-alive may fall due while requests are counted.
        var lease = TimeSpan.FromMinutes(5);
        var leading = Store();
        var held = await Acquire(leading, Stand("leader", lease));
        var proxies = new List<GrpcProxy>();
        try
        {
            var waiting = new List<Task<Grant>>();
            for (var i = 0; i < Waiters; i++)
            {
                proxies.Add(await GrpcProxy.StartAsync(Server.ConnectionString));
                waiting.Add(Campaign(Store(proxies[i].Address), Stand($"node-{i}", lease)));
                await UntilInLine(i + 2);
            }

            await Until(() => proxies.All(p => p.Count("Watch") == 1), "every candidate has a watch");
            var before = proxies.ConvertAll(p => p.Asked.Count);
            await leading.ReleaseAsync(held.Term, Ending);
            await waiting[0].WaitAsync(Bound);
            await Task.Delay(TimeSpan.FromMilliseconds(300));
            Assert.True(proxies[0].Asked.Count > before[0]);
            Assert.Equal(before.Skip(1), proxies.Skip(1).Select(p => p.Asked.Count));
        }
        finally
        {
            foreach (var proxy in proxies)
                await proxy.DisposeAsync();
        }
    }

    [Fact]
    public async Task A_candidate_does_not_yield_to_a_higher_priority_one_behind_an_external_candidate()
    {
        var store = Store();
        var held = await Acquire(store, Stand("leader"));
        var worse = Campaign(store, Stand("worse"));
        await UntilInLine(2);
        await using var foreign = Foreign("foreign");
        await UntilInLine(3);
        var better = Campaign(store, Stand("better", priority: 9));
        await UntilInLine(4);
        await store.ReleaseAsync(held.Term, Ending);
        var first = await worse.WaitAsync(Bound);
        await store.ReleaseAsync(first.Term, Ending);
        await Until(() => foreign.Output.Contains("foreign"), "the external candidate leads");
        Assert.False(better.IsCompleted);
        foreign.Stop();
        await foreign.EndAsync();
        await better.WaitAsync(Bound);
    }

    [Fact]
    public async Task A_dead_higher_priority_candidate_delays_the_election_by_at_most_its_lease_duration()
    {
        var lease = TestLeases.ForDirectCalls;
        var store = Store();
        var held = await Acquire(store, Stand("leader"));
        var worse = Campaign(store, Stand("worse", lease));
        await UntilInLine(2);
        // This entry is never renewed, as if its process had been killed.
        var (dead, _) = await Admin.GrantAsync(lease, default);
        await EtcdFacts.PutAsync(Admin, EtcdKeys.Place(Election, dead), Place.ValueOf(Stand("dead", priority: 9)), dead);
        await store.ReleaseAsync(held.Term, Ending);
        await worse.WaitAsync(TimingBounds.Limit(lease + Lateness * 2));
    }

    [Fact]
    public async Task A_watch_on_compacted_history_ends_with_an_error_that_names_the_cause()
    {
        var held = await Acquire(Store(), Stand("leader"));
        var look = await LookAsync();
        await EtcdFacts.PutAsync(Admin, "elsewhere", "");
        await EtcdFacts.AskAsync(Admin, (connection, head) => connection.Keys.CompactAsync(new CompactionRequest { Revision = look.Revision + 1 }, head));
        using var watch = new WatchStream(Admin, look.Term!.Key, 1, _ => Assert.Fail("The watch reported an event."), () => { });
        await Until(() => watch.Trouble is not null, "the watch ends");
        Assert.Contains("compacted", watch.Trouble!.Message, StringComparison.Ordinal);
        Assert.Equal("leader", held.Term.Candidate.NodeId);
    }
}
