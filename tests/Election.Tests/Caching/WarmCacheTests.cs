using System.Net;
using System.Text.Json.Serialization;
using AspireElection.Caching;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Testing;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Simulation;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace AspireElection.Tests.Caching;

/// <summary>The rules of a cache with default options, in simulated time. The tests of Redis have its faults.</summary>
public sealed class WarmCacheTests : SimulatedHostTests
{
    private const string Name = "catalog";

    private static readonly TimeSpan Period = TimeSpan.FromMinutes(1);

    private readonly List<string> _loads = [];
    private TimeSpan _loadTime = TimeSpan.FromSeconds(3);
    private Func<string, string> _result = value => value;

    private TestElection Test => field ??= CreateTestElection();

    [Fact]
    public void A_refresh_logs_nothing_at_Information_but_the_command_of_an_operator_does() => Run(async () =>
    {
        await using var leader = await LeadAsync();
        await using var follower = await Create("follower").StartAsync();
        await World.DelayAsync(Period / 2);
        var before = leader.Log.Concat(follower.Log).ToList();

        Assert.Equal("leader 2", await CacheOf(follower).RefreshAsync());
        Assert.Equal("leader 3", await CacheOf(leader).RefreshAsync());
        await World.DelayAsync(Period * 2);

        Assert.Equal(before, leader.Log.Concat(follower.Log));
        await follower.Node.RunJobAsync(Name);
        await follower.UntilLoggedAsync("stored the command to run job 'catalog'");
    });

    [Fact]
    public void Readers_wait_for_a_slow_load_of_the_leader_and_then_follow_its_refreshes() => Run(async () =>
    {
        _loadTime = TimeSpan.FromSeconds(20);
        await using var leader = await LeadAsync();
        await using var follower = await Create("follower").StartAsync();

        var first = await CacheOf(follower).GetEntryAsync();
        await World.DelayAsync(Period * 1.5);

        Assert.Equal(("leader 1", leader.Node.Leadership!.Token), (first.Value, first.Term));
        Assert.Equal("leader 2", await ReadAsync(follower));
        Assert.DoesNotContain("follower", _loads);
    });

    [Fact]
    public void Only_the_first_load_of_each_term_is_logged_with_its_size_and_duration() => Run(async () =>
    {
        await using var leader = await LeadAsync();
        var firstTerm = leader.Node.Leadership!.Token;
        await World.DelayAsync(Period * 2.5);
        await leader.Node.ResignAsync();
        await Test.LeadAsync(leader.Node);
        await World.DelayAsync(Period * 2.5);

        Assert.Equal(
            [LineOf(firstTerm), LineOf(leader.Node.Leadership!.Token)],
            leader.Log.Where(line => line.Contains("loaded the cache", StringComparison.Ordinal)));

        static string LineOf(long term) =>
            $"Election 'shop': loaded the cache 'catalog' for the first time in term {term}: 10 bytes in 3000 ms";
    });

    [Fact]
    public void Without_a_leader_a_replica_loads_once_per_period_until_there_is_a_shared_value() => Run(async () =>
    {
        await using var replica = await Create("alone").StartAsync();
        var startedAt = World.Clock.GetTimestamp();

        var values = await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => ReadAsync(replica)));

        Assert.InRange(World.Clock.GetElapsedTime(startedAt).TotalSeconds, 3, 3.1);
        Assert.Equal(["alone 1"], values.Distinct());
        Assert.Equal(0, (await CacheOf(replica).GetEntryAsync()).Term);
        await replica.UntilLoggedAsync("for itself, because there is no leader");
        await World.DelayAsync(Period * 1.5);
        Assert.Equal("alone 2", await ReadAsync(replica));

        await using var leader = await LeadAsync();
        await World.DelayAsync(Period * 2.5);
        Assert.Equal(["alone", "alone", "leader", "leader", "leader"], _loads);
        Assert.Equal("leader 5", await ReadAsync(replica));
    });

    [Fact]
    public void A_replica_loads_for_itself_after_half_a_minute_if_the_leader_hangs() => Run(async () =>
    {
        _loadTime = TimeSpan.FromHours(1);
        await using var leader = await LeadAsync();
        await Poll.UntilAsync(() => _loads.Count == 1, "the leader loads");
        _loadTime = TimeSpan.Zero;
        await using var follower = await Create("follower").StartAsync();
        var startedAt = World.Clock.GetTimestamp();

        Assert.Equal("follower 2", await ReadAsync(follower));
        Assert.InRange(World.Clock.GetElapsedTime(startedAt).TotalSeconds, 30, 31);
    });

    [Fact]
    public void A_paused_job_is_not_requested_and_its_value_is_served_until_the_maximum_age() => Run(async () =>
    {
        await using var leader = await LeadAsync();
        await using var follower = await Create("follower").StartAsync();
        await ReadAsync(follower);
        await leader.Node.PauseJobAsync(Name);

        await World.DelayAsync(Period * 5.5);
        Assert.Equal("leader 1", await ReadAsync(follower));
        await World.DelayAsync(Period);
        Assert.Equal("follower 2", await ReadAsync(follower));
        await follower.UntilLoggedAsync("paused or disabled");
    });

    [Fact]
    public void A_load_that_returns_null_fails_the_reads_and_is_repeated_only_after_a_delay() => Run(async () =>
    {
        _result = _ => null!;
        await using var replica = await Create("alone").StartAsync();

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => ReadAsync(replica));
        _result = value => value;
        await Assert.ThrowsAsync<InvalidOperationException>(() => ReadAsync(replica));
        await World.DelayAsync(TimeSpan.FromSeconds(4));

        Assert.Contains("returned null", error.Message, StringComparison.Ordinal);
        Assert.Equal("alone 2", await ReadAsync(replica));
    });

    [Fact]
    public void A_value_in_another_format_is_loaded_locally_and_requests_no_run() => Run(async () =>
    {
        await using var leader = await LeadAsync();
        await ReadAsync(leader);
        await using var next = await new Replica(
            "next", Test, election => election.AddCacheWarming(Name, Period, (_, _) => Task.FromResult(7)))
            .StartAsync();

        Assert.Equal(7, await next.Host.Services.GetRequiredService<WarmCache<int>>().GetAsync());

        await next.UntilLoggedAsync("this build cannot parse it");
        await World.DelayAsync(Period / 2);
        Assert.Single(_loads);
    });

    [Fact]
    public void No_load_starts_before_the_migrations_have_succeeded() => Run(async () =>
    {
        var isBroken = true;
        await using var replica = Create("new", election => election.AddStep(() =>
        {
            if (isBroken)
                throw new InvalidOperationException("the column exists");
        }));

        var error = await Assert.ThrowsAsync<TimeoutException>(() => ReadAsync(replica));
        Assert.Contains("the column exists", error.Message, StringComparison.Ordinal);
        Assert.Empty(_loads);

        isBroken = false;
        await World.DelayAsync(TimeSpan.FromSeconds(30));
        Assert.Equal("new 1", await ReadAsync(replica));
    });

    [Fact]
    public void A_shutdown_cancels_a_local_load_and_warm_reads_continue() => Run(async () =>
    {
        await using var warm = await Create("warm").StartAsync();
        await ReadAsync(warm);
        await using var cold = await Create("cold").StartAsync();
        var read = ReadAsync(cold);
        await Poll.UntilAsync(() => _loads.Contains("cold"), "the replica loads");

        await Task.WhenAll(warm.Host.StopAsync(), cold.Host.StopAsync());

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => read);
        Assert.Equal("warm 1", await ReadAsync(warm));
    });

    [Fact]
    public void A_value_above_the_size_limit_fails_the_job() => Run(async () =>
    {
        _result = _ => new string('x', 33 * 1024 * 1024);
        await using var leader = await LeadAsync();

        await leader.UntilLoggedAsync($"job '{Name}' failed");

        Assert.Contains("32 MiB", (await leader.StateAsync(Name))!.LastError, StringComparison.Ordinal);
    });

    [Fact]
    public void Two_caches_of_one_type_are_keyed_services() => Run(async () =>
    {
        await using var replica = await Create(
            "one", election => election.AddCacheWarming("prices", Period, (_, _) => Task.FromResult("4"))).StartAsync();

        var error = Assert.Throws<InvalidOperationException>(() => CacheOf(replica));

        Assert.Contains("FromKeyedServices", error.Message, StringComparison.Ordinal);
        Assert.Equal("4", await replica.Host.Services.GetRequiredKeyedService<WarmCache<string>>("prices").GetAsync());
    });

    [Fact]
    public void A_cache_without_Redis_fails_the_start_of_the_host_but_not_its_migrations() => Run(async () =>
    {
        await using var replica = new Replica("one", new InterceptedStore(Store), election => election
            .AddMigrations<IServiceProvider>((_, _) => Task.CompletedTask)
            .AddCacheWarming(Name, Period, (_, _) => Task.FromResult(1)));

        await replica.Node.WaitForJobAsync("migrations").WaitAsync(TimeSpan.FromMinutes(1), World.Clock);
        var error = await Assert.ThrowsAsync<InvalidOperationException>(replica.StartAsync);

        Assert.Contains("needs Redis", error.Message, StringComparison.Ordinal);
        Assert.Single(replica.Log, line => line.Contains("the caches are not reloaded", StringComparison.Ordinal));
    });

    [Fact]
    public void A_host_without_Redis_or_with_a_short_maximum_age_does_not_start() => Run(async () =>
    {
        await using var withoutRedis = new Replica("one", new InterceptedStore(Store), election => Add(election, null));
        await using var expiring = new Replica("two", Test, election => Add(election, Period));

        var missing = await Assert.ThrowsAsync<InvalidOperationException>(withoutRedis.StartAsync);
        var invalid = await Assert.ThrowsAsync<OptionsValidationException>(expiring.StartAsync);

        Assert.Contains("needs Redis", missing.Message, StringComparison.Ordinal);
        Assert.Contains("CacheWarmingOptions.MaxAge of the cache 'catalog'", invalid.Message, StringComparison.Ordinal);

        static void Add(ElectionBuilder election, TimeSpan? maxAge) =>
            election.AddCacheWarming(Name, Period, (_, _) => Task.FromResult(1), options => options.MaxAge = maxAge);
    });

    [Fact]
    public void A_reader_waits_while_a_run_once_job_holds_the_load_back() => Run(async () =>
    {
        await using var leader = await Create("leader", election => election.AddLeaderJob(
            "seed", JobSchedule.Once("1"), (_, _) => World.DelayAsync(TimeSpan.FromSeconds(15)))).StartAsync();
        await Test.LeadAsync(leader.Node);

        Assert.NotEqual(0, (await CacheOf(leader).GetEntryAsync()).Term);
    });

    [Fact]
    public void A_value_whose_properties_cannot_be_parsed_back_is_reported() => Run(async () =>
    {
        await using var leader = await Create("leader", election => election.AddCacheWarming(
            "basket", Period, (_, _) => Task.FromResult(new Basket { Items = { "tea" } }))).StartAsync();

        await Test.LeadAsync(leader.Node);

        await leader.UntilLoggedAsync("the value of the cache 'basket' loses data");
    });

    [Fact]
    public void A_follower_gets_an_unwritable_row_and_shares_again_after_its_removal() => Run(async () =>
    {
        Till[] rows = [new(null), new(IPAddress.Loopback)];
        await using var leader = await Create("leader", Add).StartAsync();
        await Test.LeadAsync(leader.Node);
        await using var follower = await Create("follower", Add).StartAsync();
        var cache = follower.Host.Services.GetRequiredService<WarmCache<Till[]>>();

        Assert.Equal(rows, await cache.RefreshAsync());
        await leader.UntilLoggedAsync("the type IPAddress in Till.Address");

        rows = [new(null)];
        Assert.Equal(rows, await cache.RefreshAsync());
        Assert.NotEqual(0, (await cache.GetEntryAsync()).Term);

        void Add(ElectionBuilder election) =>
            election.AddCacheWarming("tills", Period, (_, _) => Task.FromResult(rows));
    });

    [Fact]
    public void After_a_loss_replicas_load_for_themselves_and_a_reader_fails_with_the_member_at_MaxAge() =>
        World.RunHosts(
            async () =>
            {
                var till = new Till(null);
                await using var leader = await Create("leader", Add).StartAsync();
                await Test.LeadAsync(leader.Node);
                await using var follower = await Create("follower", Add).StartAsync();
                await using var reader = await Create("reader", each => each.AddWarmCache<Till>("till")).StartAsync();
                await TillOf(reader).GetAsync();

                till = new(null, IsLocked: true);
                Assert.True((await TillOf(follower).RefreshAsync()).IsLocked);
                Assert.True((await TillOf(leader).GetAsync()).IsLocked);
                await World.DelayAsync(Period * 5);
                Assert.False((await TillOf(reader).GetAsync()).IsLocked);

                await World.DelayAsync(Period * 2);
                var error = await Assert.ThrowsAsync<TimeoutException>(() => TillOf(reader).GetAsync().AsTask());
                Assert.Contains("LossyMembers.Add(\"Till.IsLocked\")", error.Message);
                Assert.Single(leader.Log, line => line.Contains("Till.IsLocked", StringComparison.Ordinal));

                void Add(ElectionBuilder election) =>
                    election.AddCacheWarming("till", Period, (_, _) => Task.FromResult(till));

                static WarmCache<Till> TillOf(Replica replica) =>
                    replica.Host.Services.GetRequiredService<WarmCache<Till>>();
            },
            limit: TimeSpan.FromHours(1));

    [Fact]
    public void A_repeated_instance_is_served_to_a_reader_while_replicas_load_for_themselves() => Run(async () =>
    {
        var plan = new Plan<OldRole>([OldRole.Reader]);
        await using var leader = await Create("leader", Add).StartAsync();
        await Test.LeadAsync(leader.Node);
        await using var follower = await Create("follower", Add).StartAsync();
        await using var reader = await Create("reader", AddReader<OldRole>).StartAsync();
        await using var renumbered = await Create("renumbered", AddReader<NewRole>).StartAsync();
        Assert.Equal([[OldRole.Reader], [OldRole.Reader]], RolesOf(await PlansOf<OldRole>(reader).GetAsync()));

        plan = new([OldRole.Editor]);
        Assert.Equal([[OldRole.Editor], [OldRole.Editor]], RolesOf(await PlansOf<OldRole>(reader).RefreshAsync()));

        await World.DelayAsync(Period / 4);
        Assert.Equal([plan, plan], await PlansOf<OldRole>(leader).GetAsync());
        Assert.Equal([plan, plan], await PlansOf<OldRole>(follower).GetAsync());
        Assert.Single(leader.Log, line => line.Contains("'plans' repeats an instance", StringComparison.Ordinal));
        var error = await Assert.ThrowsAsync<TimeoutException>(() => PlansOf<NewRole>(renumbered).GetAsync().AsTask());
        Assert.Contains("this build cannot parse it", error.Message);

        var stored = await InMemorySharedValue.Of(Test, Replica.Election, "plans", World.Clock)
            .ReadAsync(withJson: true, CancellationToken.None);
        Assert.Equal(stored!.Version, CacheVersion.Parse(stored.Version.ToString()));

        void Add(ElectionBuilder election) =>
            election.AddCacheWarming("plans", Period, (_, _) => Task.FromResult(new[] { plan, plan }));

        static void AddReader<T>(ElectionBuilder election) => election.AddWarmCache<Plan<T>[]>("plans");

        static IEnumerable<OldRole[]> RolesOf(Plan<OldRole>[] plans) => plans.Select(each => each.Roles);

        static WarmCache<Plan<T>[]> PlansOf<T>(Replica replica) =>
            replica.Host.Services.GetRequiredService<WarmCache<Plan<T>[]>>();
    });

    [Fact]
    public void A_build_with_a_renumbered_enum_loads_for_itself_until_it_leads() => Run(async () =>
    {
        await using var old = await Create("old", election => Add(election, OldRole.Editor)).StartAsync();
        await Test.LeadAsync(old.Node);
        await using var next = await Create("next", election => Add(election, NewRole.Editor)).StartAsync();
        Assert.Equal((OldRole.Editor, true), await ReadRoleAsync<OldRole>(old));
        Assert.Equal((NewRole.Editor, false), await ReadRoleAsync<NewRole>(next));

        await Test.LoseAsync(old.Node);
        await Test.LeadAsync(next.Node);
        await World.DelayAsync(Period / 4);

        Assert.Equal((OldRole.Editor, false), await ReadRoleAsync<OldRole>(old));
        Assert.Equal((NewRole.Editor, true), await ReadRoleAsync<NewRole>(next));

        static void Add<T>(ElectionBuilder election, T role) =>
            election.AddCacheWarming("role", Period, (_, _) => Task.FromResult(role));

        static async Task<(T Role, bool IsShared)> ReadRoleAsync<T>(Replica replica)
        {
            var entry = await replica.Host.Services.GetRequiredService<WarmCache<T>>().GetEntryAsync();
            return (entry.Value, entry.Term != 0);
        }
    });

    private static WarmCache<string> CacheOf(Replica replica) =>
        replica.Host.Services.GetRequiredService<WarmCache<string>>();

    private static Task<string> ReadAsync(Replica replica) => CacheOf(replica).GetAsync().AsTask();

    private async Task<Replica> LeadAsync()
    {
        var leader = await Create("leader").StartAsync();
        await Test.LeadAsync(leader.Node);
        return leader;
    }

    private Replica Create(string node, Action<ElectionBuilder>? add = null)
    {
        return new(node, Test, Add, options => options.LeaseDuration = Replica.DefaultLeaseDuration);

        void Add(ElectionBuilder election)
        {
            election.AddCacheWarming(Name, Period, LoadAsync);
            add?.Invoke(election);
        }

        async Task<string> LoadAsync(IServiceProvider services, CancellationToken token)
        {
            _loads.Add(node);
            var value = $"{node} {_loads.Count}";
            await Task.Delay(_loadTime, World.Clock, token);
            return _result(value);
        }
    }

    private enum OldRole { Reader, Editor }

    private enum NewRole { Guest, Reader, Editor }

    private sealed record Plan<TRole>(TRole[] Roles);

    private sealed record Till(IPAddress? Address, [property: JsonIgnore] bool IsLocked = false);

    private sealed class Basket
    {
        public List<object> Items { get; } = [];
    }
}
