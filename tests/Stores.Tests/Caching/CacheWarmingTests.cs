using AspireElection.Caching;
using AspireElection.Hosting;
using AspireElection.Stores.InProcess;
using AspireElection.Tests.Faults.Harness;
using AspireElection.Tests.Servers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using StackExchange.Redis;

namespace AspireElection.Tests.Caching;

/// <summary>Replicas with a cache on a real Redis, with default options.</summary>
/// <remarks>A replica loads for itself if the leader is 5 s late, so these tests run alone.</remarks>
[Collection(ExclusiveMachine.Name)]
public sealed class CacheWarmingTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const string Key = "app:election:{shop}:cache:catalog";

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private readonly RedisServer _redis = new();
    private readonly List<IHost> _hosts = [];
    private ConnectionMultiplexer _admin = null!;
    private TimeSpan _period = TimeSpan.FromMinutes(1);
    private string _padding = "";
    private int _loads;

    public async ValueTask InitializeAsync()
    {
        await _redis.StartAsync();
        _admin = await ConnectionMultiplexer.ConnectAsync(_redis.AdminConnectionString);
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_hosts.Select(host => ((IAsyncDisposable)host).DisposeAsync().AsTask()));
        await _admin.DisposeAsync();
        await _redis.DisposeAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_common_start_and_a_flush_each_cause_one_load_and_no_read_fails(bool electsOnRedis)
    {
        var store = electsOnRedis ? null : new InProcessStore();
        IHost[] replicas = [Create(store), Create(store), Create(store)];
        await Task.WhenAll(replicas.Select(replica => replica.StartAsync()));

        await ReadUntilAsync(load: 1);
        Assert.Equal(1, _loads);
        await _admin.GetDatabase().ExecuteAsync("FLUSHALL");
        await ReadUntilAsync(load: 2);

        Assert.Equal(2, _loads);
        Assert.Equal("""{"load":2,"padding":""}""", await _admin.GetDatabase().StringGetAsync(Key));
        Assert.InRange((await _admin.GetDatabase().KeyTimeToLiveAsync(Key))!.Value.TotalMinutes, 5, 6);

        // The next scheduled run comes after this bound.
        Task ReadUntilAsync(int load) => Task.WhenAll(Enumerable.Range(0, 100).Select(reader => Wait.UntilAsync(
            async () => (await CacheOf(replicas[reader % 3]).GetAsync()).Load >= load,
            "the reader has the value",
            within: TimeSpan.FromSeconds(40))));
    }

    [Fact]
    public async Task Replicas_that_read_an_evicted_value_before_their_hosts_start_request_one_load()
    {
        await CacheOf(Create()).GetAsync();
        var leader = _hosts[0].GetElection("shop");
        await leader.WaitForJobAsync("catalog");
        await _admin.GetDatabase().KeyDeleteAsync(Key);

        IHost[] starting = [Create(), Create(), Create()];
        var entries = await Task.WhenAll(starting.Select(host => CacheOf(host).GetEntryAsync().AsTask()));

        Assert.All(entries, entry => Assert.Equal((2, leader.Leadership?.Token), (entry.Value.Load, entry.Term)));
        Assert.Equal(2, _loads);
    }

    [Fact]
    public async Task Without_Redis_a_warm_read_allocates_nothing_and_a_new_replica_loads_for_itself()
    {
        var warm = CacheOf(Create());
        await warm.GetAsync();
        await warm.GetAsync();
        await _redis.StopAsync();

        var sum = 0;
        var before = GC.GetAllocatedBytesForCurrentThread();
        for (var read = 0; read < 100_000; read++)
            sum += (await warm.GetAsync()).Load;

        var allocated = GC.GetAllocatedBytesForCurrentThread() - before;
        Assert.Equal((0, 100_000), (allocated, sum));
        var late = Create();
        await late.StartAsync();
        Assert.Equal(0, (await CacheOf(late).GetEntryAsync()).Term);
    }

    [Fact]
    public async Task A_leader_cannot_overwrite_the_value_after_a_newer_term_has_written()
    {
        var host = Create(new InProcessStore());
        var first = await CacheOf(host).GetEntryAsync();
        var node = host.GetElection("shop");
        await _admin.GetDatabase().StringSetAsync("app:election:{shop}:fence", $"{first.Term + 1000}:successor");

        await node.RunJobAsync("catalog");

        await Wait.UntilAsync(
            async () => (await node.GetJobsAsync())[0].LastError is not null, "the job fails", within: Patience);
        Assert.Equal("""{"load":1,"padding":""}""", await _admin.GetDatabase().StringGetAsync(Key));
        Assert.Same(first.Value, await CacheOf(host).GetAsync());
    }

    [Fact]
    public async Task An_idle_follower_transfers_a_large_value_once_per_period()
    {
        _padding = new string('x', 10_000_000);
        _period = TimeSpan.FromSeconds(6);
        await CacheOf(Create()).GetAsync();
        await using var proxy = new TcpProxy(_redis.Port);
        long received = 0;
        proxy.ToNode.OnChunk = (_, bytes) => Interlocked.Add(ref received, bytes.Length);
        var follower = Create(port: proxy.Port);
        await Task.WhenAll(follower.StartAsync(), Create().StartAsync());

        await Wait.UntilAsync(
            async () => (await CacheOf(follower).GetAsync()).Load >= 3, "the third value arrives", within: Patience);

        output.WriteLine($"The follower received {received} bytes for {_loads} loads.");
        Assert.InRange(received, 10_000_000, 30_100_000);
    }

    private static WarmCache<Catalog> CacheOf(IHost host) => host.Services.GetRequiredService<WarmCache<Catalog>>();

    private IHost Create(InProcessStore? store = null, int? port = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration["ConnectionStrings:redis"] =
            $"127.0.0.1:{port ?? _redis.Port},password={_redis.Password}";
        var node = $"node-{_hosts.Count}";
        var election = builder.AddElection("shop", options => options.NodeId = node);
        if (store is null)
        {
            election.UseRedis("redis", options => options.KeyPrefix = "app:")
                .AddCacheWarming("catalog", _period, LoadAsync);
        }
        else
        {
            election.UseStore(store).AddCacheWarming("catalog", _period, LoadAsync, options =>
            {
                options.ConnectionName = "redis";
                options.KeyPrefix = "app:";
            });
        }

        _hosts.Add(builder.Build());
        return _hosts[^1];
    }

    private async Task<Catalog> LoadAsync(IServiceProvider services, CancellationToken token)
    {
        var load = Interlocked.Increment(ref _loads);
        // The query takes long enough for other replicas to find the value missing.
        await Task.Delay(TimeSpan.FromSeconds(1), token);
        return new(load, _padding);
    }

    private sealed record Catalog(int Load, string Padding);
}
