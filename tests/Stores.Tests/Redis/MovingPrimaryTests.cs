using AspireElection.Caching;
using AspireElection.Hosting;
using AspireElection.Stores;
using AspireElection.Tests.Servers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using StackExchange.Redis;

namespace AspireElection.Tests.Redis;

/// <summary>A planned failover behind one address, which redirects only new connections.</summary>
public sealed class MovingPrimaryTests(RedisServer server) : RedisTests(server)
{
    private const string RoleCheck = "role:slave";

    private IDatabase _old = null!;
    private IDatabase _new = null!;
    private CountingProxy _address = null!;
    private int _newPort;

    private string Address => $"127.0.0.1:{_address.Port},password={Server.Password}";

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        (var oldPort, _old) = await StartServerAsync();
        (_newPort, _new) = await StartServerAsync();
        _address = DisposeAfterTest(new CountingProxy(oldPort));
        await _new.ExecuteAsync("REPLICAOF", "127.0.0.1", oldPort);
        await _old.UntilResponseContainsAsync("state=online", "INFO", "replication");
    }

    [Theory]
    [InlineData("resp2", false)]
    [InlineData("resp2", true)]
    [InlineData("resp3", false)]
    [InlineData("resp3", true)]
    public async Task The_leader_keeps_its_term_and_can_hand_over_afterwards(string protocol, bool failoverOnDisconnect)
    {
        var leaderStore = Store(await ConnectToAddressAsync($"protocol={protocol}"));
        var followerStore = Store(await ConnectToAddressAsync($"protocol={protocol}"));
        await using var leader = CreateCandidate("node-1", leaderStore, failoverOnDisconnect);
        await using var follower = CreateCandidate("node-2", followerStore, failoverOnDisconnect);
        var held = await leader.UntilLeadingAsync().WaitAsync(WaitTimeout);
        await follower.StartAsync();
        await UntilQueuedAsync(_old);

        await MovePrimaryAsync();
        await UntilRenewedAsync(leaderStore, held.Term);
        // This request replaces the follower's next heartbeat, which is up to a lease duration away.
        await UntilRenewedAsync(followerStore, held.Term);
        Assert.True(held.IsTrusted);
        Assert.False(follower.IsLeader);

        await leader.ResignAsync();

        var next = await follower.UntilLeadingAsync().WaitAsync(WaitTimeout);
        Assert.True(next.Token > held.Token);
    }

    [Fact]
    public async Task A_released_lease_is_reserved_for_a_waiter_that_is_subscribed_on_the_old_primary()
    {
        var leaderStore = Store(await ConnectToAddressAsync());
        var leader = new Candidacy(Election, new CandidateId("node-1", "1"), LongLease) { FailoverOnDisconnect = true };
        var grant = await Acquire(leaderStore, leader);
        var waiterStore = Store(await ConnectToAddressAsync());
        var waiter = CreateCandidacy("node-2", priority: 1);
        var preferred = Campaign(waiterStore, waiter);
        await UntilQueuedAsync(_old);
        await MovePrimaryAsync();
        await UntilRenewedAsync(waiterStore, grant.Term);
        var member = new Member(Election, waiter.Id, Role.Follower, waiter.Priority, null, 0, default, default);
        await waiterStore.HeartbeatAsync(member, TestCancellation);
        // With failover on disconnect, a renewal removes the waiters that it considers dead.
        await UntilRenewedAsync(leaderStore, grant.Term);
        var states = await _new.Multiplexer.GetSubscriber()
            .SubscribeAsync(RedisChannel.Literal($"election:0:{Election}:news"));

        await leaderStore.ReleaseAsync(grant.Term, TestCancellation);

        // A leader that yields campaigns again immediately, and could win a free lease.
        var state = await states.ReadAsync().AsTask().WaitAsync(WaitTimeout);
        Assert.StartsWith("reserved", state.Message.ToString(), StringComparison.Ordinal);
        await preferred.WaitAsync(WaitTimeout);
    }

    [Fact]
    public async Task A_waiting_follower_moves_a_subscription_that_shares_its_command_connection()
    {
        await Acquire(Store(await ConnectToAddressAsync()), CreateCandidacy("node-1"));
        var options = new ElectionOptions { NodeId = "node-2", LeaseDuration = TimeSpan.FromSeconds(3) };
        var configuration = ConfigurationOptions.Parse($"{Address},protocol=resp3");
        configuration.SharedSubscriptionConnection = true;
        await using var client = await ConnectionMultiplexer.ConnectAsync(configuration);
        await using var follower = new Candidate(Election, Store(client), options);
        await follower.StartAsync();
        await UntilQueuedAsync(_old);

        await MovePrimaryAsync();

        await Until(
            async () => (await _new.ExecuteAsync("PUBSUB", "CHANNELS", "*turn:node-2*")).Length == 1,
            "the follower subscribes on the new primary");
    }

    [Theory]
    [InlineData("resp2")]
    [InlineData("resp3")]
    public async Task A_shared_client_stays_connected_until_the_address_moves_and_then_reconnects_once(string protocol)
    {
        var client = await ConnectToAddressAsync($"protocol={protocol},configCheckSeconds=1");
        var stores = Enumerable.Range(0, 10).Select(_ => Store(client)).ToArray();
        var grant = await Acquire(stores[0], CreateCandidacy("node-1"));
        await DemoteAsync();
        await Until(() => client.GetServers()[0].IsReplica, "the client notices the demotion");

        var startedAt = Clock.GetTimestamp();
        await RenewUntilAsync(stores, grant.Term, () => _address.Sent(RoleCheck) >= 4);
        Assert.True(Clock.GetElapsedTime(startedAt) >= TimeSpan.FromMilliseconds(250 + 500 + 1000));
        Assert.Equal(0, _address.Sent("QUIT"));

        _address.RedirectNewConnections(_newPort);
        await Task.WhenAll(stores.Select(store => UntilRenewedAsync(store, grant.Term)));

        Assert.Equal(1, _address.Sent("QUIT"));
        await client.GetDatabase().StringSetAsync("order", "paid");
        Assert.Equal("paid", await _new.StringGetAsync("order"));
    }

    [Fact]
    public async Task A_client_with_a_tunnel_reconnects_without_a_check_until_the_address_has_moved()
    {
        var options = ConfigurationOptions.Parse(Address);
        options.Tunnel = new DirectTunnel();
        await using var client = await ConnectionMultiplexer.ConnectAsync(options);
        var store = Store(client);
        var grant = await Acquire(store, CreateCandidacy("node-1"));
        await DemoteAsync();
        await RenewUntilAsync([store], grant.Term, () => _address.Sent("QUIT") >= 2);

        _address.RedirectNewConnections(_newPort);

        await UntilRenewedAsync(store, grant.Term);
        Assert.Equal(0, _address.Sent(RoleCheck));
    }

    [Fact]
    public async Task A_client_with_several_endpoints_is_not_reconnected()
    {
        var store = Store(await ConnectToAddressAsync($"127.0.0.1:{_newPort},configCheckSeconds=3"));
        var grant = await Acquire(store, CreateCandidacy("node-1"));

        await MovePrimaryAsync();

        await UntilRenewedAsync(store, grant.Term);
        Assert.Equal(0, _address.Sent("QUIT"));
    }

    [Fact]
    public async Task Blocking_renewals_reach_the_new_primary_while_the_client_is_still_on_the_old_one()
    {
        var client = await ConnectToAddressAsync("configCheckSeconds=1");
        var store = Store(client);
        var grant = await Acquire(store, CreateCandidacy("node-1"));
        var renew = StoreCapabilities.Of(store).RenewBlocking!;
        Assert.Equal(RenewAnswer.Renewed, await renew([grant.Term], LongLease).Single());

        await MovePrimaryAsync();
        await Until(() => client.GetServers()[0].IsReplica, "the client notices the demotion");

        await Assert.ThrowsAsync<StoreUnavailableException>(() => renew([grant.Term], LongLease).Single());
        Assert.Equal(RenewAnswer.Renewed, await renew([grant.Term], LongLease).Single());
    }

    [Fact]
    public async Task A_cache_whose_election_uses_another_server_writes_to_the_new_primary()
    {
        const string valueKey = "election:{shop}:cache:price";
        var price = "old";
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(await ConnectToAddressAsync());
        builder.AddElection("shop")
            .UseRedis(Admin.Multiplexer)
            .AddCacheWarming("price", TimeSpan.FromSeconds(3), (_, _) => Task.FromResult(Volatile.Read(ref price)));
        using var host = builder.Build();
        await host.StartAsync();
        await Until(() => _new.KeyExistsAsync(valueKey), "the first value is replicated");

        await MovePrimaryAsync();
        Volatile.Write(ref price, "new");

        await Until(async () => await _new.StringGetAsync(valueKey) == "\"new\"", "the new primary has the value");
        var cache = host.Services.GetRequiredService<WarmCache<string>>();
        await Until(async () => await cache.GetAsync() == "new", "the cache serves the value");
        await host.StopAsync();
    }

    private Candidate CreateCandidate(string node, IElectionStore store, bool failoverOnDisconnect) => new(
        Election,
        store,
        new ElectionOptions
        {
            NodeId = node,
            LeaseDuration = LongLease,
            FailoverOnDisconnect = failoverOnDisconnect,
        });

    private async Task<(int Port, IDatabase Admin)> StartServerAsync()
    {
        var (started, admin) = await StartDedicatedServerAsync();
        await admin.ExecuteAsync("CONFIG", "SET", "repl-diskless-sync-delay", 0);
        await admin.ExecuteAsync("CONFIG", "SET", "masterauth", Server.Password);
        await admin.ExecuteAsync("ACL", "SETUSER", "default", $">{Server.Password}");
        return (started.Port, admin);
    }

    private Task<IConnectionMultiplexer> ConnectToAddressAsync(string options = "") =>
        ConnectAsync($"{Address},{options}");

    private async Task DemoteAsync()
    {
        await _old.ExecuteAsync("FAILOVER");
        await _old.UntilResponseContainsAsync("master_link_status:up", "INFO", "replication");
    }

    private async Task MovePrimaryAsync()
    {
        await DemoteAsync();
        _address.RedirectNewConnections(_newPort);
    }

    private Task UntilQueuedAsync(IDatabase primary) =>
        Until(async () => await primary.SortedSetLengthAsync(Key("line")) == 1, "the follower waits");

    private Task UntilRenewedAsync(IElectionStore store, Term term) =>
        Until(async () => await TryRenewAsync(store, term) == RenewAnswer.Renewed, "the new primary renews the term");

    private Task RenewUntilAsync(IEnumerable<IElectionStore> stores, Term term, Func<bool> hasRetried) => Until(
        async () =>
        {
            await Task.WhenAll(stores.Select(store => TryRenewAsync(store, term)));
            return hasRetried();
        },
        "the store tries the address repeatedly");

    private sealed class DirectTunnel : StackExchange.Redis.Configuration.Tunnel;
}
