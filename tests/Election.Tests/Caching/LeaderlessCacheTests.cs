using AspireElection.Caching;
using AspireElection.Hosting;
using AspireElection.Stores.InProcess;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Simulation;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AspireElection.Tests.Caching;

/// <summary>A cache whose job cannot run, with default options in simulated time.</summary>
public sealed class LeaderlessCacheTests : SimulatedHostTests
{
    private static readonly TimeSpan Period = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(100);

    private readonly List<string> _loads = [];
    private int _price = 5;
    private bool _isSourceDown;

    private SimulatedRedis Redis => field ??= new(World.Clock, new Random(1));

    [Fact]
    public void A_test_without_a_leader_refreshes_immediately_before_and_after_a_term() => Run(async () =>
    {
        var test = CreateTestElection();
        await using var replica = await WarmAsync("one", test);
        Assert.Equal(6, await EditAsync(replica).WaitAsync(Moment, World.Clock));

        await test.LeadAsync(replica.Node);
        await EditAsync(replica);
        Assert.NotEqual(0, (await CacheOf(replica).GetEntryAsync()).Term);

        await test.LoseAsync(replica.Node);
        Assert.Equal(8, await EditAsync(replica).WaitAsync(Moment, World.Clock));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_standby_node_refreshes_immediately_and_the_next_leader_serves_its_request(bool isOldValue) =>
        Run(async () =>
        {
            Redis.HasShortVersions = isOldValue;
            await using var old = await WarmAsync("old", Store);
            await using var staged = await WarmAsync("staged", Store, isStandby: true);
            old.Node.Standby = true;
            await World.DelayAsync(TimeSpan.FromSeconds(6));

            Assert.Equal(6, await EditAsync(staged).WaitAsync(Moment, World.Clock));
            await World.DelayAsync(Period / 4);
            Assert.Equal(6, await CacheOf(staged).GetAsync());

            old.Node.Standby = false;
            await World.DelayAsync(Period / 4);
            Assert.Equal(6, await CacheOf(old).GetAsync());
        });

    [Fact]
    public void A_standby_node_waits_for_a_live_leader_and_through_a_failover() => Run(async () =>
    {
        var store = new InterceptedStore(Store);
        await using Replica leader = await WarmAsync("leader", store), next = await WarmAsync("next", Store);
        await using var staged = await WarmAsync("staged", Store, isStandby: true);
        await World.DelayAsync(TimeSpan.FromSeconds(6));
        Assert.Equal(6, await EditAsync(staged));

        store.Failure = new StoreUnavailableException("The node is cut off.");

        Assert.Equal(7, await EditAsync(staged));
        Assert.DoesNotContain("staged", _loads);
    });

    [Theory]
    [InlineData(0, false)]
    [InlineData(8, false)]
    [InlineData(8, true)]
    public void A_refresh_on_standby_throws_while_the_leader_of_another_store_writes_the_value(
        int secondsOnStandby, bool isRedisDown) => Run(async () =>
    {
        await using var old = await WarmAsync("old", Store);
        await using var moved = await WarmAsync("moved", new InProcessStore(World.Clock), isStandby: true);
        await World.DelayAsync(TimeSpan.FromSeconds(secondsOnStandby));
        Redis.IsDown = isRedisDown;

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => EditAsync(moved));

        Assert.Contains("cannot reach the leader", error.Message);
        Redis.IsDown = false;
        await World.DelayAsync(Period * 1.5);
        Assert.Equal(6, await CacheOf(moved).GetAsync());
    });

    [Fact]
    public void An_in_process_election_shares_the_value_without_Redis() => Run(async () =>
    {
        await using var leader = await new Replica("leader", Store, election => Add(election, "leader")).LeadAsync();
        await using var other = await new Replica("other", Store, election => Add(election, "other")).StartAsync();

        Assert.Equal(6, await EditAsync(other));
        Assert.DoesNotContain("other", _loads);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void In_a_pause_or_on_standby_a_replica_is_healthy_until_its_loads_fail(bool isStandby) => World.RunHosts(
        async () =>
        {
            await using var replica = await WarmAsync("one", Store, isStandby);
            if (!isStandby)
                await replica.Node.PauseJobAsync("price");

            await World.DelayAsync(Period * 7);
            await CacheOf(replica).GetAsync();
            await World.DelayAsync(Period * 3);
            Assert.Equal(HealthStatus.Healthy, await CheckHealthAsync(replica));

            _isSourceDown = true;
            await World.DelayAsync(Period * 4);
            Assert.Equal(HealthStatus.Degraded, await CheckHealthAsync(replica));
        },
        limit: TimeSpan.FromHours(1));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Refreshes_that_fail_in_an_outage_cause_one_load_when_the_store_returns(bool isStandby) =>
        Run(async () =>
        {
            var store = new InterceptedStore(Store);
            await using var replica = await WarmAsync("one", store, isStandby, TimeSpan.FromHours(1));
            await World.DelayAsync(Period);
            store.Failure = new StoreUnavailableException("The store is down.");
            await Assert.ThrowsAsync<StoreUnavailableException>(() => EditAsync(replica));
            await Assert.ThrowsAsync<StoreUnavailableException>(() => EditAsync(replica));
            await World.DelayAsync(Period);
            _loads.Clear();

            store.Failure = null;
            await World.DelayAsync(Period / 2);

            Assert.Equal(7, await CacheOf(replica).GetAsync());
            Assert.Single(_loads);
        });

    private static WarmCache<int> CacheOf(Replica replica) =>
        replica.Host.Services.GetRequiredService<WarmCache<int>>();

    private static async Task<HealthStatus> CheckHealthAsync(Replica replica)
    {
        var health = replica.Host.Services.GetRequiredService<HealthCheckService>();
        return (await health.CheckHealthAsync(check => check.Name == "election shop caches")).Status;
    }

    private Task<int> EditAsync(Replica replica)
    {
        _price++;
        return CacheOf(replica).RefreshAsync().AsTask();
    }

    private async Task<Replica> WarmAsync(
        string node, IElectionStore store, bool isStandby = false, TimeSpan? period = null)
    {
        var replica = new Replica(
            node,
            store,
            election => Add(election, node, period).Services.AddSingleton<ISharedValue>(Redis),
            options => options.LeaseDuration = Replica.DefaultLeaseDuration);
        replica.Node.Standby = isStandby;
        await replica.StartAsync();
        await CacheOf(replica).GetAsync();
        return replica;
    }

    private ElectionBuilder Add(ElectionBuilder election, string node, TimeSpan? period = null) =>
        election.AddCacheWarming("price", period ?? Period, (_, _) =>
        {
            _loads.Add(node);
            return _isSourceDown ? throw new IOException("the source is down") : Task.FromResult(_price);
        });
}
