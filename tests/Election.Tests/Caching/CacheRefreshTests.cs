using System.Diagnostics.Metrics;
using AspireElection.Caching;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Simulation;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AspireElection.Tests.Caching;

/// <summary>How an edit of the source reaches the replicas, with default options in simulated time.</summary>
public sealed partial class CacheRefreshTests : SimulatedHostTests
{
    private const string Name = "price";

    private static readonly TimeSpan Period = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(100);

    private readonly List<string> _loads = [];
    private TimeSpan _loadTime = TimeSpan.FromSeconds(1);
    private int _price = 5;
    private bool _isSourceDown;

    private SimulatedRedis Redis => field ??= new(World.Clock, new Random(1));

    [Fact]
    public void A_refresh_on_a_follower_reaches_all_replicas_right_after_the_load() => Run(async () =>
    {
        await using Replica leader = await WarmAsync("leader"), one = await WarmAsync("a"), two = await WarmAsync("b");
        _price = 6;

        var refresh = RefreshAsync(one);
        await World.DelayAsync(_loadTime + Moment);

        Assert.Equal([6, 6, 6], new[] { leader, one, two }.Select(Peek));
        Assert.Equal(6, await refresh);
        Assert.Equal(["leader", "leader"], _loads);
    });

    [Fact]
    public void A_single_refresh_starts_its_load_without_a_delay_and_a_follower_reads_the_value_once() =>
        Run(async () =>
        {
            await using Replica leader = await WarmAsync("leader"), follower = await WarmAsync("follower");
            await World.DelayAsync(TimeSpan.FromSeconds(5));

            var refresh = RefreshAsync(leader);
            // The run first checks Redis, which takes up to 8 ms here.
            await World.DelayAsync(TimeSpan.FromMilliseconds(9));
            Assert.Equal(2, _loads.Count);

            await World.DelayAsync(_loadTime - Moment);
            var (checks, transfers) = (Redis.Checks, Redis.Transfers);
            await refresh;
            await World.DelayAsync(Moment);

            Assert.Equal(transfers + 1, Redis.Transfers);
            // The leader checks after its own message, and its refresh polls once.
            Assert.InRange(Redis.Checks - checks, 0, 2);
        });

    [Theory]
    [InlineData(0)]
    [InlineData(1000)]
    public void A_hundred_concurrent_refreshes_cause_at_most_three_loads(int loadMs) => Run(async () =>
    {
        await using Replica leader = await WarmAsync("leader"), one = await WarmAsync("a"), two = await WarmAsync("b");
        Replica[] all = [leader, one, two];
        _loadTime = TimeSpan.FromMilliseconds(loadMs);
        _price = 6;
        _loads.Clear();

        var prices = await Task.WhenAll(Enumerable.Range(0, 100).Select(call => RefreshAsync(all[call % 3])));
        await World.DelayAsync(Period / 2);

        Assert.Equal([6], prices.Distinct());
        Assert.InRange(_loads.Count, 1, 3);
    });

    [Fact]
    public void A_refresh_does_not_join_a_running_load() => Run(async () =>
    {
        await using Replica leader = await WarmAsync("leader"), follower = await WarmAsync("follower");
        await leader.Node.RunJobAsync(Name);
        await Poll.UntilAsync(() => _loads.Count == 2, "the leader has read the old price");

        _price = 6;

        Assert.Equal(6, await RefreshAsync(follower));
    });

    [Fact]
    public void A_refresh_whose_run_fails_or_hangs_throws_and_keeps_the_old_copy() => Run(async () =>
    {
        await using Replica leader = await WarmAsync("leader"), follower = await WarmAsync("follower");

        _isSourceDown = true;
        var failed = await Assert.ThrowsAsync<InvalidOperationException>(() => RefreshAsync(follower));
        _isSourceDown = false;
        Assert.Equal(5, await RefreshAsync(follower));
        _loadTime = TimeSpan.FromMinutes(2);
        await Assert.ThrowsAsync<TimeoutException>(() => RefreshAsync(follower));

        Assert.Contains("failed on leader: the source is down", failed.Message, StringComparison.Ordinal);
        Assert.Equal(5, Peek(follower));
    });

    [Fact]
    public void A_refresh_works_before_the_host_has_started_and_in_a_pause() => Run(async () =>
    {
        await using var replica = Create("only", election => election.AddStep(() => _price = 6));

        Assert.Equal(6, await RefreshAsync(replica));
        await replica.Node.PauseJobAsync(Name);
        _price = 7;

        Assert.Equal(7, await RefreshAsync(replica));
        Assert.NotEqual(0, (await CacheOf(replica).GetEntryAsync()).Term);
    });

    [Fact]
    public void Under_a_leader_without_the_cache_a_refresh_loads_for_the_replica() => Run(async () =>
    {
        await using var old = await new Replica("old", Store, _ => { }).LeadAsync();
        await using var next = await WarmAsync("next");
        _price = 6;

        Assert.Equal(6, await RefreshAsync(next));
        Assert.Equal(6, Peek(next));
    });

    [Fact]
    public void A_replica_that_cannot_parse_the_value_follows_each_version_and_replaces_it_as_the_leader() =>
        Run(async () =>
        {
            await using var old = await WarmAsync("old");
            await using var next = await CreateHost(
                "next", election => election.AddCacheWarming(Name, Period, (_, _) => Task.FromResult($"{_price} EUR")))
                .StartAsync();
            var cache = next.Host.Services.GetRequiredService<WarmCache<string>>();
            await cache.GetAsync();

            _price = 6;
            await RefreshAsync(old);
            await World.DelayAsync(Moment);
            Assert.Equal("6 EUR", await cache.GetAsync());

            _isSourceDown = true;
            _price = 7;
            Assert.Equal("7 EUR", await cache.RefreshAsync());
            _isSourceDown = false;
            await RefreshAsync(old);

            await old.Host.StopAsync();
            await World.DelayAsync(TimeSpan.FromSeconds(3));
            Assert.Equal(next.Node.Leadership!.Token, (await cache.GetEntryAsync()).Term);
        });

    [Theory]
    [InlineData(null, 2)]
    [InlineData("v1", 1)]
    public void Each_migration_run_that_executes_a_step_is_followed_by_one_load(string? version, int runs) =>
        Run(async () =>
        {
            await using var old = await WarmAsync("old");
            for (var start = 0; start < 2; start++)
            {
                await using var next = Create("next", election => election.AddStep(() => _price++, version));
                await next.WaitForAsync();
                await World.DelayAsync(TimeSpan.FromSeconds(5));
            }

            Assert.Equal(5 + runs, Peek(old));
            Assert.Equal(Enumerable.Repeat("old", 1 + runs), _loads);
        });

    [Fact]
    public void A_run_once_job_reads_and_refreshes_without_waiting_for_the_run_behind_it() => Run(async () =>
    {
        List<int> seen = [];
        await using var leader = await Create("leader", election => election.AddLeaderJob(
            "seed",
            JobSchedule.Once("1"),
            async (run, token) =>
            {
                var cache = run.Services.GetRequiredService<WarmCache<int>>();
                seen.Add(await cache.GetAsync(token));
                _price = 6;
                seen.Add(await cache.RefreshAsync(token));
            })).LeadAsync();

        await World.DelayAsync(_loadTime * 3);

        Assert.Equal([5, 6], seen);
    });

    [Fact]
    public void A_refresh_before_the_host_starts_has_the_rows_of_its_migration_under_an_old_leader() => Run(async () =>
    {
        await using var old = await WarmAsync("old");
        await using var next = Create("next", election => election.AddStep(() => _price = 6));

        Assert.Equal(6, await RefreshAsync(next));
    });

    [Fact]
    public void The_value_of_an_earlier_release_does_not_undo_the_refresh_of_a_run_once_job() => Run(async () =>
    {
        Redis.HasShortVersions = true;
        await (await WarmAsync("old")).DisposeAsync();
        Redis.HasShortVersions = false;
        await using var next = await Create("next", election => election.AddLeaderJob(
            "seed",
            JobSchedule.Once("1"),
            async (run, token) =>
            {
                _price = 6;
                await run.Services.GetRequiredService<WarmCache<int>>().RefreshAsync(token);
                await Task.Delay(Period, World.Clock, token);
            })).LeadAsync();

        await World.DelayAsync(Period / 4);

        Assert.Equal(6, Peek(next));
    });

    [Fact]
    public void A_node_on_standby_does_not_wait_for_its_migrations() => Run(async () =>
    {
        await using var staged = Create("staged", election => election.AddStep(() => _price = 6));
        staged.Node.Standby = true;
        await staged.StartAsync();

        Assert.Equal(5, await CacheOf(staged).GetAsync());
    });

    [Fact]
    public void A_hung_load_holds_up_no_later_read_and_is_given_up_at_the_maximum_age() => World.RunHosts(
        async () =>
        {
            _loadTime = TimeSpan.FromDays(1);
            await using var leader = await Create("leader").LeadAsync();
            await World.DelayAsync(TimeSpan.FromMinutes(1));
            _loadTime = TimeSpan.Zero;

            await CacheOf(leader).GetAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(1), World.Clock);
            await World.DelayAsync(Period * 6);

            Assert.NotEqual(0, (await CacheOf(leader).GetEntryAsync()).Term);
        },
        limit: TimeSpan.FromHours(2));

    [Fact]
    public void A_project_without_a_loader_names_a_missing_value_and_then_reads_and_refreshes() => Run(async () =>
    {
        await using var reader = await CreateHost(
            "reader", election => election.AddWarmCache<int>(Name), options => options.Observer = true).StartAsync();
        var error = await Assert.ThrowsAsync<TimeoutException>(() => CacheOf(reader).GetAsync().AsTask());
        Assert.Contains("there is no shared value", error.Message, StringComparison.Ordinal);
        Assert.Null(Peek(reader));

        await using var leader = await WarmAsync("leader");
        Assert.Equal(5, await CacheOf(reader).GetAsync());
        _price = 6;

        Assert.Equal(6, await RefreshAsync(reader));
    });

    [Fact]
    public void A_replica_whose_transfers_time_out_backs_off_and_is_degraded_after_two_periods() => World.RunHosts(
        async () =>
        {
            await using Replica leader = await WarmAsync("leader"), follower = await WarmAsync("follower");
            Redis.TransfersTimeOut = true;
            for (var edit = 0; edit < 50; edit++)
                await RefreshAsync(leader);

            Assert.InRange(Redis.Transfers, 2, 10);
            Assert.Equal(HealthStatus.Healthy, (await CheckHealthAsync(follower)).Status);
            await World.DelayAsync(Period * 2);
            var behind = await CheckHealthAsync(follower);
            Assert.Matches(@"transfer of .* raise asyncTimeout.* is 12\d\d s old", behind.Description);

            Redis.TransfersTimeOut = false;
            await World.DelayAsync(TimeSpan.FromMinutes(6));
            Assert.Equal(HealthStatus.Healthy, (await CheckHealthAsync(follower)).Status);
        },
        limit: TimeSpan.FromHours(1));

    [Theory]
    [InlineData("*/5 * * * *", 0)]
    [InlineData("*/5 * * * MON-FRI", 1)]
    [InlineData("02:00:00", 1)]
    public void A_configured_schedule_with_a_gap_above_the_maximum_age_is_reported_once(string schedule, int count) =>
        Run(async () =>
        {
            await using var replica = Create("one");
            var configuration = (ConfigurationManager)replica.Host.Services.GetRequiredService<IConfiguration>();
            configuration.AddInMemoryCollection([new($"AspireElection:Jobs:{Name}:Schedule", schedule)]);

            await replica.StartAsync();
            await World.DelayAsync(Period / 2);

            Assert.Equal(count, replica.Log.Count(line => line.Contains("leaves a gap", StringComparison.Ordinal)));
        });

    [Fact]
    public void The_metrics_report_the_age_the_size_and_the_loads() => Run(async () =>
    {
        Dictionary<string, double> measured = [];
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name.StartsWith("election.cache.", StringComparison.Ordinal))
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<double>((instrument, value, tags, _) => Add(instrument, value, tags));
        listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) => Add(instrument, value, tags));
        listener.Start();
        _price = 1234;
        await using var leader = await WarmAsync("metered");

        await World.DelayAsync(TimeSpan.FromSeconds(90));
        listener.RecordObservableInstruments();

        Assert.InRange(measured["election.cache.age"], 90, 91);
        Assert.Equal(4, measured["election.cache.size"]);
        Assert.Equal(1, measured["election.cache.loads"]);

        void Add(Instrument instrument, double value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
        {
            if (tags.ToArray().Any(tag => "metered".Equals(tag.Value)))
                measured.Add(instrument.Name, value);
        }
    });

    [Fact]
    public async Task A_cache_from_a_value_returns_it_without_a_host()
    {
        var cache = WarmCache.FromValue("tea");

        Assert.True(cache.TryGet(out var value));
        Assert.Equal(["tea", "tea", "tea"], [value, await cache.GetAsync(), await cache.RefreshAsync()]);
    }

    private static WarmCache<int> CacheOf(Replica replica) =>
        replica.Host.Services.GetRequiredService<WarmCache<int>>();

    private static Task<int> RefreshAsync(Replica replica) => CacheOf(replica).RefreshAsync().AsTask();

    private static int? Peek(Replica replica) => CacheOf(replica).TryGet(out var price) ? price : null;

    private static async Task<HealthReportEntry> CheckHealthAsync(Replica replica)
    {
        var health = replica.Host.Services.GetRequiredService<HealthCheckService>();
        var report = await health.CheckHealthAsync(check => check.Name == "election shop caches");
        return Assert.Single(report.Entries).Value;
    }

    private async Task<Replica> WarmAsync(string node, IElectionStore? store = null)
    {
        var replica = await Create(node, store: store).StartAsync();
        await CacheOf(replica).GetAsync();
        return replica;
    }

    private Replica Create(string node, Action<ElectionBuilder>? add = null, IElectionStore? store = null)
    {
        return CreateHost(node, AddCache + add, store: store);

        void AddCache(ElectionBuilder election) => election.AddCacheWarming(Name, Period, LoadAsync);

        async Task<int> LoadAsync(IServiceProvider services, CancellationToken token)
        {
            _loads.Add(node);
            var price = _isSourceDown ? throw new IOException("the source is down") : _price;
            await Task.Delay(_loadTime, World.Clock, token);
            return price;
        }
    }

    private Replica CreateHost(
        string node,
        Action<ElectionBuilder> add,
        Action<ElectionOptions>? configure = null,
        IElectionStore? store = null) =>
        new(
            node,
            store ?? Store,
            add + (election => election.Services.AddSingleton<ISharedValue>(Redis)),
            configure + (options => options.LeaseDuration = Replica.DefaultLeaseDuration));
}
