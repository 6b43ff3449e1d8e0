using System.Text.Json.Serialization;
using AspireElection.Caching;
using AspireElection.Hosting;
using AspireElection.Stores.InProcess;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Simulation;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Tests.Caching;

/// <summary>
/// Three replicas with default options, under seeded edits, refreshes, rollouts, failovers and outages. It judges only
/// what the replicas serve, and how often they call the loader.
/// </summary>
internal sealed class CacheHistory
{
    private const int Steps = 60;

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(50);
    private static readonly TimeSpan MaxAge = Period * 6;

    private readonly SimulatedWorld _world;
    private readonly Random _random;
    private readonly InProcessStore _store;
    private readonly SimulatedRedis _redis;
    private readonly List<Member> _members = [];
    private readonly List<Task> _calls = [];
    private int _revision = 1;
    private int _started;
    private int _loads;
    private int _failedLoads;
    private int _causesOfLoads;
    private bool _isSourceDown;

    public CacheHistory(SimulatedWorld world, int seed)
    {
        _world = world;
        _random = new(seed);
        _store = new(world.Clock);
        _redis = new(world.Clock, _random);
    }

    private enum Build { Original, WithNewProperty, WithOmissibleProperty, WithInsertedMember, Lossy }

    private enum Tax { Net, Gross }

    private enum NewTax { Exempt, Net, Gross }

    private DateTimeOffset Now => _world.Clock.GetUtcNow();

    public static void Run(int seed)
    {
        var world = new SimulatedWorld();
        world.RunHosts(() => new CacheHistory(world, seed).RunAsync(), limit: TimeSpan.FromHours(8));
    }

    public async Task RunAsync()
    {
        var startedAt = Now;
        for (var count = 0; count < 3; count++)
            await StartAsync(Build.Original);

        for (var step = 0; step < Steps; step++)
        {
            await ActAsync(_members[_random.Next(_members.Count)]);
            // Most steps overlap a load, and a few outlast the maximum age.
            var seconds = _random.Next(30) == 0 ? 330 : Math.Pow(_random.NextDouble(), 3) * 20;
            await ObserveAsync(TimeSpan.FromSeconds(seconds));
        }

        var periods = (Now - startedAt) / Period;
        Assert.InRange(_loads, 0, _members.Count * (periods + _causesOfLoads));
        // A replica repeats a failed load at most at each check, ten times per period.
        Assert.InRange(_failedLoads, 0, (_members.Count * periods * 10) + Steps);
        await AssertRecoveryAsync();
        foreach (var member in _members)
            await member.Replica.DisposeAsync();
    }

    private async Task ActAsync(Member member)
    {
        switch (_random.Next(16))
        {
            case < 4:
                _revision++;
                _causesOfLoads++;
                _calls.Add(TolerateOutageAsync(RefreshAsync(member)));
                break;
            case < 7:
                _calls.Add(TolerateOutageAsync(ReadAsync(member)));
                break;
            case 7:
                await ReplaceAsync(member, (Build)_random.Next(Enum.GetValues<Build>().Length));
                break;
            case 8:
                _causesOfLoads++;
                var leader = _members.Find(each => each.Replica.Node.IsLeader) ?? member;
                leader.Store.Failure = new StoreUnavailableException("The node is cut off.");
                break;
            case 9:
                _redis.IsDown = true;
                break;
            case 10:
                _redis.LosesMessages = true;
                break;
            case 11:
                _isSourceDown = true;
                break;
            case 12:
                _causesOfLoads++;
                (_random.Next(2) == 0 ? _redis.Evict : (Action)_redis.LoseLastWrite)();
                break;
            default:
                Heal();
                break;
        }
    }

    /// <summary>After the faults and the rollout, an edit reaches all replicas, and a period costs one load.</summary>
    private async Task AssertRecoveryAsync()
    {
        Heal();
        await ObserveAsync(Period);
        await Task.WhenAll(_calls);
        _revision++;
        await RefreshAsync(_members[0]);
        await ObserveAsync(TimeSpan.FromSeconds(12));
        Assert.All(_members, member => Assert.Equal(_revision, member.Peek()?.Revision));

        foreach (var member in _members.ToList())
            await ReplaceAsync(member, Build.WithNewProperty);

        await ObserveAsync(TimeSpan.FromSeconds(20));
        _loads = 0;
        await ObserveAsync(Period * 3);
        Assert.InRange(_loads, 2, 4);
    }

    private void Heal()
    {
        _redis.IsDown = _redis.LosesMessages = _isSourceDown = false;
        _members.ForEach(member => member.Store.Failure = null);
    }

    private async Task ObserveAsync(TimeSpan duration)
    {
        var end = Now + duration;
        do
        {
            await _world.DelayAsync(TimeSpan.FromMilliseconds(_random.Next(1, 200)));
            foreach (var member in _members)
                Judge(member.Peek(), member.Refreshed);
        }
        while (Now < end);
    }

    private async Task ReadAsync(Member member)
    {
        var refreshed = member.Refreshed;
        Judge(await member.Read(), refreshed);
    }

    private async Task RefreshAsync(Member member)
    {
        var edited = _revision;
        var value = await member.Refresh();
        Judge(value, edited);
        member.Refreshed = Math.Max(member.Refreshed, edited);
    }

    private void Judge(Prices? served, int refreshed)
    {
        if (served is null)
            return;

        Assert.True(served.IsComplete(), "A value is incomplete.");
        Assert.True(Now - served.LoadedAt <= MaxAge + TimeSpan.FromMilliseconds(10), "A value is too old.");
        Assert.True(served.Revision >= refreshed, $"Revision {served.Revision} follows a refresh of {refreshed}.");
    }

    private static async Task TolerateOutageAsync(Task call)
    {
        try
        {
            await call;
        }
        catch (Exception error) when (error is IOException or TimeoutException or InvalidOperationException
            or StoreUnavailableException or OperationCanceledException)
        {
            // These are the documented failures. The end of the history checks that they end with their cause.
        }
    }

    private async Task ReplaceAsync(Member member, Build build)
    {
        await StartAsync(build);
        _members.Remove(member);
        await member.Replica.Host.StopAsync();
        await member.Replica.DisposeAsync();
    }

    private Task StartAsync(Build build) => build switch
    {
        Build.Original => StartAsync(build, revision => new PricesAt<Tax>(revision, Now, Tax.Gross)),
        Build.WithInsertedMember => StartAsync(build, revision => new PricesAt<NewTax>(revision, Now, NewTax.Gross)),
        Build.WithOmissibleProperty => StartAsync(build, revision => new PricesWithNote(revision, Now, "final")),
        Build.WithNewProperty => StartAsync(build, revision => new PricesInCurrency(revision, Now, "EUR")),
        _ => StartAsync(
            build, revision => new PricesByName(revision, Now, new(StringComparer.OrdinalIgnoreCase) { ["Tea"] = 1 })),
    };

    private async Task StartAsync<T>(Build build, Func<int, T> create)
        where T : Prices
    {
        _causesOfLoads++;
        var store = new InterceptedStore(_store);
        var replica = new Replica(
            $"node-{++_started}",
            store,
            election => election.AddStep(() => _revision++, version: $"{build}")
                .AddCacheWarming("prices", Period, LoadAsync).Services.AddSingleton<ISharedValue>(_redis),
            options => options.LeaseDuration = Replica.DefaultLeaseDuration);
        await replica.WaitForAsync();
        await replica.StartAsync();
        var cache = replica.Host.Services.GetRequiredService<WarmCache<T>>();
        _members.Add(new(
            replica,
            store,
            () => cache.TryGet(out var value) ? value : null,
            async () => await cache.GetAsync(),
            async () => await cache.RefreshAsync()));

        async Task<T> LoadAsync(IServiceProvider services, CancellationToken token)
        {
            _failedLoads += _isSourceDown ? 1 : 0;
            var revision = _isSourceDown ? throw new IOException("The source is down.") : _revision;
            _loads++;
            await Task.Delay(TimeSpan.FromMilliseconds(_random.Next(3000)), _world.Clock, token);
            return create(revision);
        }
    }

    private record Prices(int Revision, DateTimeOffset LoadedAt)
    {
        public virtual bool IsComplete() => Revision > 0;
    }

    private sealed record PricesInCurrency(int Revision, DateTimeOffset LoadedAt, string Currency)
        : Prices(Revision, LoadedAt)
    {
        public override bool IsComplete() => Currency == "EUR";
    }

    private sealed record PricesAt<TTax>(int Revision, DateTimeOffset LoadedAt, TTax Tax) : Prices(Revision, LoadedAt)
    {
        public override bool IsComplete() => $"{Tax}" == "Gross";
    }

    private sealed record PricesWithNote(
        int Revision,
        DateTimeOffset LoadedAt,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Note)
        : Prices(Revision, LoadedAt)
    {
        public override bool IsComplete() => Note == "final";
    }

    private sealed record PricesByName(int Revision, DateTimeOffset LoadedAt, Dictionary<string, int>? ByName)
        : Prices(Revision, LoadedAt)
    {
        public override bool IsComplete() => ByName?.ContainsKey("tea") == true;
    }

    private sealed record Member(
        Replica Replica,
        InterceptedStore Store,
        Func<Prices?> Peek,
        Func<Task<Prices>> Read,
        Func<Task<Prices>> Refresh)
    {
        /// <summary>The revision at the start of this replica's last successful refresh.</summary>
        public int Refreshed { get; set; }
    }
}
