using AspireElection.Caching;
using AspireElection.Stores.InProcess;
using AspireElection.Tests.Faults.Harness;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Servers;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Tests.Caching;

/// <summary>
/// Each kind of loader under each failure, on a real Redis with the election in another store. The period is ten
/// minutes, so a replica's regular poll comes after the bounds of these tests.
/// </summary>
public sealed class CacheFailureTests : IAsyncLifetime
{
    private static readonly TimeSpan CatchUpLimit = TimeSpan.FromSeconds(25);

    private readonly RedisServer _redis = new();
    private readonly InProcessStore _store = new();
    private readonly Dictionary<Replica, int> _lastRead = [];
    private PriceSource _source = null!;
    private TcpProxy _followerNetwork = null!;
    private Replica _leader = null!;
    private Replica _follower = null!;

    public static TheoryData<PriceLoader> Loaders => [.. Enum.GetValues<PriceLoader>()];

    [Theory]
    [MemberData(nameof(Loaders))]
    public async Task A_failing_load_keeps_the_last_good_value(PriceLoader loader)
    {
        await StartAsync(loader);

        var error = await Assert.ThrowsAsync<InvalidOperationException>(
            () => EditAsync(_follower, PriceSource.Invalid));

        Assert.Contains("The price is invalid", error.ToString());
        Assert.Equal([1, 1], ReadAll());
        await EditAsync(_leader, 2);
        await UntilAllServeAsync(2);
    }

    [Theory]
    [MemberData(nameof(Loaders))]
    public async Task Edits_are_served_without_Redis_and_reach_all_replicas_when_it_returns(PriceLoader loader)
    {
        await StartAsync(loader);
        await _redis.StopAsync();

        await EditAsync(_leader, 2);
        await Assert.ThrowsAnyAsync<Exception>(() => EditAsync(_follower, PriceSource.Invalid));
        Assert.Equal([2, 1], ReadAll());
        await EditAsync(_follower, 3);
        Assert.Equal([2, 3], ReadAll());

        await using var newcomer = await Create("newcomer", _redis.Port).StartAsync();
        Assert.Equal(3, (await CacheOf(newcomer).GetAsync()).Prices.Last().Amount);

        await _redis.StartAsync();
        await UntilAllServeAsync(3);
    }

    [Theory]
    [MemberData(nameof(Loaders))]
    public async Task A_replica_that_missed_an_edit_catches_up_when_it_reconnects(PriceLoader loader)
    {
        await StartAsync(loader);
        await EditAsync(_leader, 2);
        await UntilAllServeAsync(2);
        _followerNetwork.Refuse();

        await EditAsync(_leader, 3);
        _followerNetwork.Heal();

        await UntilAllServeAsync(3);
    }

    public ValueTask InitializeAsync() => _redis.InitializeAsync();

    public async ValueTask DisposeAsync()
    {
        await _follower.DisposeAsync();
        await _leader.DisposeAsync();
        await _followerNetwork.DisposeAsync();
        await _store.DisposeAsync();
        await _redis.DisposeAsync();
        _source.Dispose();
    }

    private static WarmCache<PriceSource.PriceList> CacheOf(Replica replica) =>
        replica.Host.Services.GetRequiredService<WarmCache<PriceSource.PriceList>>();

    private async Task StartAsync(PriceLoader loader)
    {
        _source = new PriceSource(loader);
        _followerNetwork = new TcpProxy(_redis.Port);
        _leader = Create("leader", _redis.Port);
        _follower = Create("follower", _followerNetwork.Port);
        await _leader.LeadAsync();
        await _leader.WaitForAsync("prices");
        await _follower.StartAsync();
        await Wait.UntilAsync(() => CacheOf(_follower).TryGet(out _), "the follower has a copy");
    }

    private Replica Create(string node, int port)
    {
        var redis = $"127.0.0.1:{port},password={_redis.Password}";
        return new Replica(node, _store, election => _source.AddCache(election.WithConnectionString("redis", redis)));
    }

    private async Task EditAsync(Replica replica, int price)
    {
        _source.SetLastPrice(price);
        await CacheOf(replica).RefreshAsync();
    }

    private Task UntilAllServeAsync(int price) =>
        Wait.UntilAsync(() => ReadAll().All(read => read == price), $"all serve {price}", within: CatchUpLimit);

    private int[] ReadAll() => [Read(_leader), Read(_follower)];

    /// <summary>Asserts that the value is readable, as the leader would serve it, and not older than before.</summary>
    private int Read(Replica replica)
    {
        Assert.True(CacheOf(replica).TryGet(out var list));
        var price = list.Prices.Last();
        Assert.Null(price.Owner);
        Assert.InRange(price.Amount, _lastRead.GetValueOrDefault(replica), int.MaxValue);
        _lastRead[replica] = price.Amount;
        return price.Amount;
    }
}
