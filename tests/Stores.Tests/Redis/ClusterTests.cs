using System.Globalization;
using AspireElection.Stores;
using AspireElection.Stores.Redis;
using AspireElection.Tests.Busy;
using AspireElection.Tests.Caching;
using AspireElection.Tests.Servers;
using AspireElection.Timing;
using StackExchange.Redis;

namespace AspireElection.Tests.Redis;

/// <summary>Runs elections across the three primaries of a Redis Cluster.</summary>
public sealed class ClusterTests : IAsyncLifetime
{
    private const int Slots = 16384;
    private const int Elections = 12;

    private static readonly TimeSpan TestTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan MaxHandoverTime = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Longer than <see cref="TestTimeout"/>, so that a candidate that waits for the lease to expire fails the test.
    /// </summary>
    private static readonly TimeSpan LeaseDuration = TimeSpan.FromMinutes(1);

    private readonly List<RedisServer> _servers = [];

    private string ConnectionString =>
        $"{string.Join(",", _servers.Select(s => $"127.0.0.1:{s.Port}"))}" +
        $",password={_servers[0].Password},allowAdmin=true";

    public async ValueTask InitializeAsync()
    {
        var password = string.Empty;
        for (var i = 0; i < 3; i++)
        {
            var server = RedisServer.CreateClusterNode(password);
            password = server.Password;
            _servers.Add(server);
            await server.StartAsync();
        }

        await FormClusterAsync();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var server in _servers)
            await server.DisposeAsync();
    }

    [Fact]
    public async Task Ledger_reads_reach_the_server_of_any_hash_slot_under_a_key_prefix()
    {
        using var connection = await ConnectionMultiplexer.ConnectAsync(ConnectionString);
        await using var store = new RedisStore(connection, BootClock.Instance) { KeyPrefix = "app:" };
        for (var i = 0; i < Elections; i++)
        {
            var term = new Term($"ledger-{i}", new("node-1", "1"), 1);
            await store.WriteAsync(term, "a/1", $"{i}", default);
            await store.WriteAsync(term, "b/1", "other", default);

            Assert.Equal([new("a/1", $"{i}")], await store.ReadAsync(term.Election, "a/", default));
            Assert.Equal($"{i}", await store.ReadValueAsync(term.Election, "a/1", default));
        }
    }

    [Fact, AlsoTimed]
    public async Task A_release_notifies_the_waiter_in_any_hash_slot_and_also_publishes_on_the_untagged_channel()
    {
        using var one = await ConnectionMultiplexer.ConnectAsync(ConnectionString);
        using var two = await ConnectionMultiplexer.ConnectAsync(ConnectionString);
        await using var first = new RedisStore(one, BootClock.Instance);
        await using var second = new RedisStore(two, BootClock.Instance);
        var plain = 0;
        await two.GetSubscriber().SubscribeAsync(RedisChannel.Literal("election:0:cluster-0:news"), (_, _) =>
            Interlocked.Increment(ref plain));
        for (var i = 0; i < Elections; i++)
        {
            var election = $"cluster-{i}";
            var held = await first.AcquireAsync(CreateCandidacy(election, "node-1"), CancellationToken.None).AsTask()
                .WaitAsync(TestTimeout);
            var waiting = second.AcquireAsync(CreateCandidacy(election, "node-2"), CancellationToken.None).AsTask();
            await Wait.UntilAsync(
                async () => await one.GetDatabase().SortedSetLengthAsync($"election:{{{election}}}:line") == 1,
                "the follower is in the queue");
            var released = BootClock.Instance.GetTimestamp();
            await first.ReleaseAsync(held.Term, CancellationToken.None);
            var next = await waiting.WaitAsync(TestTimeout);
            TimingBounds.AssertAtMost(
                MaxHandoverTime, BootClock.Instance.GetElapsedTime(released), $"The handover of {election}");
            await second.ReleaseAsync(next.Term, CancellationToken.None);
        }

        await Wait.UntilAsync(() => Volatile.Read(ref plain) > 0, "a subscriber of the unrouted channel is notified");
    }

    [Fact]
    public Task A_refresh_of_a_cache_reaches_all_replicas() =>
        CacheNotificationTests.AssertRefreshSpreadsAsync(ConnectionString);

    /// <summary>The ACL imitates ElastiCache Serverless, which refuses channels in other hash slots.</summary>
    [Fact]
    public async Task A_handover_with_a_channel_prefix_needs_only_the_channel_in_the_hash_slot_of_the_election()
    {
        using var admin = await ConnectionMultiplexer.ConnectAsync(ConnectionString);
        foreach (var server in admin.GetServers())
            await server.ExecuteAsync("ACL", "SETUSER", "default", "-publish", "(+publish &app:*{*)");
        using var client = await ConnectionMultiplexer.ConnectAsync(ConnectionString + ",channelPrefix=app:");
        await using var store = new RedisStore(client, BootClock.Instance);
        for (var i = 0; i < Elections; i++)
        {
            var election = $"cluster-{i}";
            var held =
                await store.AcquireAsync(CreateCandidacy(election, "node-1"), default).AsTask().WaitAsync(TestTimeout);
            var waiting = store.AcquireAsync(CreateCandidacy(election, "node-2"), default).AsTask();
            await Wait.UntilAsync(
                async () => await admin.GetDatabase().SortedSetLengthAsync($"election:{{{election}}}:line") == 1,
                "the follower waits");
            await store.ReleaseAsync(held.Term, default);
            await waiting.WaitAsync(TestTimeout);
        }
    }

    [Fact, AlsoTimed]
    public async Task A_disconnected_leader_is_replaced_whichever_server_holds_its_lease()
    {
        using var two = await ConnectionMultiplexer.ConnectAsync(ConnectionString);
        await using var second = new RedisStore(two, BootClock.Instance);
        for (var i = 0; i < 3; i++)
        {
            var election = $"connected-{i}";
            using var one = await ConnectionMultiplexer.ConnectAsync(ConnectionString);
            var first = new RedisStore(one, BootClock.Instance);
            var held =
                await first.AcquireAsync(Connected("node-1"), CancellationToken.None).AsTask().WaitAsync(TestTimeout);
            var waiting = second.AcquireAsync(Connected("node-2"), CancellationToken.None).AsTask();
            await two.UntilSeenConnectedAsync(election, held.Term.Token);
            var closed = BootClock.Instance.GetTimestamp();
            await first.DisposeAsync();
            await waiting.WaitAsync(TestTimeout);
            TimingBounds.AssertAtMost(
                MaxHandoverTime, BootClock.Instance.GetElapsedTime(closed), $"The failover of {election}");

            Candidacy Connected(string node) =>
                new(election, new CandidateId(node, "1"), LeaseDuration) { FailoverOnDisconnect = true };
        }
    }

    [Fact]
    public async Task A_term_and_its_handover_survive_a_slot_migration_and_a_primary_failover()
    {
        const string Election = "moving";
        using var one = await ConnectionMultiplexer.ConnectAsync(ConnectionString);
        using var two = await ConnectionMultiplexer.ConnectAsync(ConnectionString);
        await using var first = new RedisStore(one, BootClock.Instance);
        await using var second = new RedisStore(two, BootClock.Instance);
        var leaseDuration = TimeSpan.FromSeconds(25);
        var held = (await first.AcquireAsync(CreateCandidacy(Election, "node-1", leaseDuration), CancellationToken.None)
            .AsTask()
            .WaitAsync(TestTimeout)).Term;
        var waiting = CampaignAsync();
        await Wait.UntilAsync(
            async () => await one.GetDatabase().SortedSetLengthAsync($"election:{{{Election}}}:line") == 1,
            "the follower is in the queue");

        var slot = one.GetHashSlot($"{{{Election}}}");
        var from = _servers[slot * 3 / Slots];
        var to = _servers.First(s => s != from);
        await MigrateSlotAsync(slot, from, to);
        Assert.Equal(RenewAnswer.Renewed, await RenewAsync());
        Assert.False(waiting.IsCompleted);
        await UntilBlockingRenewalSucceedsAsync();

        await using var replica = await ReplicaOfAsync(to);
        // Clients learn of the replica from the surviving primaries, which learn of it by gossip.
        foreach (var server in _servers)
        {
            using var client = await ConnectAsync(server);
            await client.GetServers()[0].UntilResponseContainsAsync("slave", "CLUSTER", "NODES");
        }

        to.Kill();
        using (var client = await ConnectAsync(replica))
            await client.GetServers()[0].ExecuteAsync("CLUSTER", "FAILOVER", "TAKEOVER");
        Assert.Equal(RenewAnswer.Renewed, await RenewAsync());
        await UntilBlockingRenewalSucceedsAsync();
        await first.ReleaseAsync(held, CancellationToken.None);
        var next = (await waiting).Term;
        Assert.True(next.Token > held.Token);

        Task UntilBlockingRenewalSucceedsAsync() => Wait.UntilAsync(
            () => StoreCapabilities.Of(first).RenewBlocking!([held], leaseDuration).Single()
                is { Exception: null, Result: RenewAnswer.Renewed },
            "a blocking renewal reaches the slot's new owner");

        async Task<Grant> CampaignAsync()
        {
            using var limit = new CancellationTokenSource(TestTimeout * 3);
            var candidacy = CreateCandidacy(Election, "node-2", leaseDuration);
            while (true)
            {
                try
                {
                    return await second.AcquireAsync(candidacy, limit.Token);
                }
                catch (StoreUnavailableException)
                {
                    // A request to the dead primary times out, after which a candidate campaigns again.
                    await Task.Delay(TimeSpan.FromMilliseconds(100), limit.Token);
                }
            }
        }

        async Task<RenewAnswer> RenewAsync()
        {
            // Each client discovers the slot's new server independently.
            var result = default(RenewAnswer);
            var errors = new List<string>();
            await Wait.UntilAsync(async () =>
            {
                try
                {
                    result = await first.RenewAsync(held, leaseDuration, CancellationToken.None);
                    return true;
                }
                catch (StoreUnavailableException exception)
                {
                    errors.Add(exception.Message);
                    return false;
                }
            }, "the server responds to the renewal", () => string.Join('\n', errors.Distinct()), leaseDuration);
            return result;
        }
    }

    /// <summary>Migrates a slot with the same steps as Redis's own cluster tool.</summary>
    private async Task MigrateSlotAsync(int slot, RedisServer from, RedisServer to)
    {
        using var source = await ConnectAsync(from);
        using var target = await ConnectAsync(to);
        var (a, b) = (source.GetServers()[0], target.GetServers()[0]);
        var (fromId, toId) = (await a.TextAsync("CLUSTER", "MYID"), await b.TextAsync("CLUSTER", "MYID"));
        await b.ExecuteAsync("CLUSTER", "SETSLOT", slot, "IMPORTING", fromId);
        await a.ExecuteAsync("CLUSTER", "SETSLOT", slot, "MIGRATING", toId);
        var keys = (string[])(await a.ExecuteAsync("CLUSTER", "GETKEYSINSLOT", slot, 100))!;
        await a.ExecuteAsync("MIGRATE", ["127.0.0.1", to.Port, "", 0, 5000, "AUTH", to.Password, "KEYS", .. keys]);
        foreach (var server in _servers.OrderBy(s => s != to))
        {
            using var client = await ConnectAsync(server);
            await client.GetServers()[0].ExecuteAsync("CLUSTER", "SETSLOT", slot, "NODE", toId);
        }
    }

    [Fact]
    public async Task The_owner_of_a_slot_is_found_after_the_client_has_lost_all_its_connections()
    {
        using var client = await ConnectionMultiplexer.ConnectAsync(ConnectionString);
        var keys = Enumerable.Range(0, Elections).Select(i => (RedisKey)$"key-{i}").ToList();
        var owners = keys.ConvertAll(key => client.GetDatabase().IdentifyEndpoint(key));

        _servers.ForEach(server => server.Kill());
        await Wait.UntilAsync(() => !client.IsConnected, "the client is disconnected");

        Assert.Equal(owners, keys.Select(key => client.SlotOwner(key)));
    }

    [Fact]
    public Task A_busy_node_keeps_its_partitions_in_any_hash_slot() =>
        new BusyWorker("redis", ConnectionString) { Work = $"{Elections}" }.AssertFinishesAsync();

    private static async Task<RedisServer> ReplicaOfAsync(RedisServer primary)
    {
        var replica = RedisServer.CreateClusterNode(primary.Password);
        await replica.StartAsync();
        using var client = await ConnectAsync(replica);
        using var other = await ConnectAsync(primary);
        var server = client.GetServers()[0];
        await server.ExecuteAsync("CONFIG", "SET", "masterauth", primary.Password);
        await other.GetServers()[0].ExecuteAsync("CONFIG", "SET", "repl-diskless-sync-delay", 0);
        await server.ExecuteAsync(
            "CLUSTER", "MEET", "127.0.0.1", primary.Port.ToString(CultureInfo.InvariantCulture), primary.BusPort);
        var id = await other.GetServers()[0].TextAsync("CLUSTER", "MYID");
        await server.UntilResponseContainsAsync(id, "CLUSTER", "NODES");
        await server.ExecuteAsync("CLUSTER", "REPLICATE", id);
        await server.UntilResponseContainsAsync("master_link_status:up", "INFO", "replication");
        // A replica that knows only its primary when that dies never learns of the other slots, and stays down.
        await server.UntilResponseContainsAsync($"cluster_slots_ok:{Slots}", "CLUSTER", "INFO");
        return replica;
    }

    private static Task<ConnectionMultiplexer> ConnectAsync(RedisServer server) =>
        ConnectionMultiplexer.ConnectAsync(server.AdminConnectionString);

    private static Candidacy CreateCandidacy(string election, string node, TimeSpan? leaseDuration = null) =>
        new(election, new CandidateId(node, "1"), leaseDuration ?? LeaseDuration);

    private async Task FormClusterAsync()
    {
        for (var i = 0; i < _servers.Count; i++)
        {
            using var client = await ConnectAsync(_servers[i]);
            var server = client.GetServers()[0];
            await server.ExecuteAsync("CLUSTER", "SET-CONFIG-EPOCH", i + 1);
            await server.ExecuteAsync("CLUSTER", "ADDSLOTSRANGE", Slots * i / 3, (Slots * (i + 1) / 3) - 1);
            foreach (var other in _servers.Take(i))
                await server.ExecuteAsync(
                    "CLUSTER", "MEET", "127.0.0.1", other.Port.ToString(CultureInfo.InvariantCulture), other.BusPort);
        }

        foreach (var one in _servers)
        {
            using var client = await ConnectAsync(one);
            await client.GetServers()[0].UntilResponseContainsAsync("cluster_state:ok", "CLUSTER", "INFO");
        }
    }
}
