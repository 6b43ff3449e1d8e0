using AspireElection.Caching;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Caching;
using AspireElection.Tests.Jobs.Ordinary;
using AspireElection.Tests.Simulation;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Tests.Hosting;

/// <summary>Environments that use one store and one election name, with default options.</summary>
public sealed class SharedEnvironmentTests
{
    private const string Production = "Production";
    private const string Staging = "Staging";
    private const string Prod = "Prod";

    /// <summary>Simulates a node that has no name to report.</summary>
    private const string Unnamed = "";

    private readonly List<string> _runs = [];

    private SimulatedRedis Redis => field ??= new(SimulatedWorld.Running!.Clock, new Random(1));

    [Theory]
    [InlineData(Production, Staging, true)]
    [InlineData(Production, Staging, false)]
    [InlineData(Staging, Production, true)]
    [InlineData(Staging, Production, false)]
    [InlineData("production", "Development", true)]
    [InlineData(Staging, Prod, true)]
    [InlineData(Staging, Prod, false)]
    [InlineData(Prod, Staging, true)]
    public void The_second_environment_fails_its_start_without_migrating(string first, string second, bool isRedis) =>
        Deployment.Run(async deployment =>
        {
            var owner = await StartAsync(deployment, first);
            var store = new SwitchedStore(deployment.Store) { HasStartCheck = isRedis };

            var error = await Assert.ThrowsAsync<InvalidOperationException>(() => deployment.StartAsync(
                election => In(second)(election.AddStep(() => _runs.Add("step"), version: "2")), store: store));

            AssertNames(error.Message, first, second);
            await deployment.DelayAsync(60);
            Assert.DoesNotContain("step", _runs);
            await AssertLeadsAloneAsync(deployment, owner, first);
        });

    [Fact]
    public void A_wait_for_the_migrations_before_the_start_fails_too() => Deployment.Run(async deployment =>
    {
        await deployment.StartAsync(election => In(Staging)(election.AddStep(() => { }, version: "1")));
        await deployment.DelayAsync(5);

        var (_, started) = deployment.StartWaiting(
            election => In(Production)(election.AddStep(() => { }, version: "1")), "migrations");

        AssertNames((await Assert.ThrowsAsync<InvalidOperationException>(() => started)).Message, Staging, Production);
    });

    [Theory]
    [InlineData(Production, Staging)]
    [InlineData(Staging, Production)]
    [InlineData(Staging, Prod)]
    [InlineData(Prod, Staging)]
    public void A_node_that_has_started_during_an_outage_yields_afterwards(string first, string second) =>
        Deployment.Run(async deployment =>
        {
            var owner = await StartAsync(deployment, first);
            var store = new SwitchedStore(deployment.Store) { HasStartCheck = true, IsDown = true };
            var late = await AssertStartsImmediatelyAsync(deployment, second, store);
            store.IsDown = false;
            await deployment.DelayAsync(30);

            AssertNames(await Deployment.HealthOfAsync(late), first, second);
            await owner.Node.ResignAsync();
            await AssertLeadsAloneAsync(deployment, owner, first);
            Assert.Equal((first, second), (await ReadAsync(owner), await ReadAsync(late)));
            Assert.Equal(second, await late.Host.Services.GetRequiredService<WarmCache<string>>().RefreshAsync());
        });

    [Theory]
    [InlineData(Production, Staging)]
    [InlineData(Prod, Staging)]
    [InlineData(Staging, Prod)]
    public void A_leader_yields_when_the_environment_with_the_older_term_returns(string first, string second) =>
        Deployment.Run(async deployment =>
        {
            await deployment.StopAsync(await StartAsync(deployment, first));
            var later = await StartAsync(deployment, second);
            await later.Host.Services.GetRequiredService<WarmCache<string>>().RefreshAsync();

            var owner = await AssertStartsImmediatelyAsync(deployment, first);
            Assert.Equal(first, await ReadAsync(owner));
            await deployment.DelayAsync(30);

            Assert.Single(later.Log, line => line.Contains("belongs to the environment", StringComparison.Ordinal));
            AssertNames(await Deployment.HealthOfAsync(later), first, second);
            await AssertLeadsAloneAsync(deployment, owner, first);
            Assert.Equal((first, second), (await ReadAsync(owner), await ReadAsync(later)));
        });

    [Fact]
    public void The_terms_of_an_environment_that_has_stopped_do_not_count() => Deployment.Run(async deployment =>
    {
        await deployment.StopAsync(await StartAsync(deployment, Production));
        await deployment.StopAsync(await StartAsync(deployment, "Development"));
        var owner = await StartAsync(deployment, Staging);

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => StartAsync(deployment, Prod));

        AssertNames(error.Message, Staging, Prod);
        await AssertLeadsAloneAsync(deployment, owner, Staging);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Of_three_environments_that_start_together_exactly_one_stays(bool otherApplicationLeads) =>
        Deployment.Run(async deployment =>
        {
            if (otherApplicationLeads)
                await deployment.StartAsync(election => election.RunAs(Staging, "Worker"));

            string[] environments = [Staging, Prod, "Test"];
            var replicas = await Task.WhenAll(environments.Select(name => deployment.StartAsync(In(name))));

            for (var minute = 0; minute < 5; minute++)
            {
                await deployment.DelayAsync(60);
                var reports = await Task.WhenAll(replicas.Select(Deployment.HealthOfAsync));
                Assert.Single(reports, report => !report.Contains("belongs to the", StringComparison.Ordinal));
            }
        });

    [Fact]
    public void A_yielding_node_outlasts_an_update_of_production_and_resumes_when_it_is_gone() =>
        Deployment.Run(async deployment =>
        {
            var production = await StartAsync(deployment, Production);
            var staging = await StartAsync(deployment, Staging, hasStartCheck: false);
            await deployment.DelayAsync(30);
            await deployment.StopAsync(production);
            await deployment.DelayAsync(10);
            production = await StartAsync(deployment, Production);
            await deployment.DelayAsync(120);
            Assert.DoesNotContain(Staging, _runs);

            await deployment.StopAsync(production);
            await deployment.DelayAsync(45);
            await AssertLeadsAloneAsync(deployment, staging, Staging);
        });

    [Fact]
    public void A_yielding_node_releases_its_partitions() => Deployment.Run(async deployment =>
    {
        await deployment.StopAsync(await StartAsync(deployment, Production));
        await deployment.StartAsync(election => AddPartitions(election, Staging));
        await deployment.DelayAsync(10);
        await deployment.StartAsync(election => AddPartitions(election, Production));
        await deployment.DelayAsync(30);

        _runs.Clear();
        await deployment.DelayAsync(30);
        Assert.Equal(["Production 0", "Production 1"], _runs.Distinct().Order());

        void AddPartitions(ElectionBuilder election, string environment) => election.RunAs(environment)
            .AddPartitionedJob("sync", JobSchedule.Every(TimeSpan.FromSeconds(5)), 2, (run, _) =>
            {
                _runs.Add($"{environment} {run.Partition!.Key}");
                return Task.CompletedTask;
            });
    });

    [Theory]
    [InlineData(Production, Staging, "Shop", "Standby=true")]
    [InlineData(Staging, Production, "Shop", "Standby=true")]
    [InlineData(Production, Staging, "Shop", "Observer=true")]
    [InlineData(Production, "Canary", "Shop", "EnvironmentName=Production")]
    [InlineData(Staging, Production, "Worker", "WarmUp=false")]
    [InlineData(Prod, "Canary", "Shop", "EnvironmentName=Prod")]
    [InlineData(Staging, "staging", "Shop", "WarmUp=false")]
    [InlineData(Staging, Prod, "Worker", "WarmUp=false")]
    [InlineData(Unnamed, Staging, "Shop", "WarmUp=false")]
    [InlineData(Staging, Unnamed, "Shop", "WarmUp=false")]
    public void Exempt_nodes_share_the_election(string first, string second, string application, string setting) =>
        Deployment.Run(async deployment =>
        {
            var leader = await StartAsync(deployment, first);
            var other = await deployment.StartAsync(
                election => In(second, application)(election),
                setting,
                new SwitchedStore(deployment.Store) { HasStartCheck = true });
            await deployment.DelayAsync(90);

            Assert.Equal("", await Deployment.HealthOfAsync(other));
            await AssertLeadsAloneAsync(deployment, leader, first);
            Assert.Equal(first, await ReadAsync(other));
        });

    [Fact]
    public void A_term_without_a_name_counts_as_one_of_production() => Deployment.Run(async deployment =>
    {
        var old = await StartAsync(deployment, Unnamed);
        await deployment.StartAsync(In(Staging));
        await deployment.StopAsync(old);
        await deployment.DelayAsync(30);

        var updated = await AssertStartsImmediatelyAsync(deployment, Production);
        await deployment.DelayAsync(90);

        await AssertLeadsAloneAsync(deployment, updated, Production);
    });

    [Fact]
    public void A_blue_green_switch_to_a_node_with_another_name_ends_with_a_leader() =>
        Deployment.Run(async deployment =>
        {
            var blue = await StartAsync(deployment, Production);
            var green = await deployment.StartAsync(In(Staging), "Standby=true");
            await deployment.DelayAsync(30);

            green.Node.Standby = false;
            await deployment.DelayAsync(15);
            blue.Node.Standby = true;
            await deployment.DelayAsync(12);

            await AssertLeadsAloneAsync(deployment, green, Staging);
        });

    [Theory]
    [InlineData(Staging, Production)]
    [InlineData(Production, Staging)]
    [InlineData(Staging, Prod)]
    public void An_environment_that_has_stopped_is_no_obstacle(string first, string second) =>
        Deployment.Run(async deployment =>
        {
            await deployment.StopAsync(await StartAsync(deployment, first));

            await AssertLeadsAloneAsync(deployment, await AssertStartsImmediatelyAsync(deployment, second), second);
        });

    [Theory]
    [InlineData(Staging, Production, 0)]
    [InlineData(Production, Staging, 0)]
    [InlineData(Staging, Production, 15)]
    [InlineData(Staging, Prod, 0)]
    public void A_crashed_node_fails_no_start_and_delays_it_only_until_its_heartbeat_is_overdue(
        string first, string second, int secondsSinceCrash) => Deployment.Run(async deployment =>
    {
        var store = new SwitchedStore(deployment.Store);
        await deployment.StartAsync(In(first), store: store);
        await deployment.DelayAsync(30);
        store.IsDown = true;
        await deployment.DelayAsync(secondsSinceCrash);

        var before = deployment.Now;
        var next = await deployment.StartAsync(
            In(second), store: new SwitchedStore(deployment.Store) { HasStartCheck = true });

        Assert.InRange((deployment.Now - before).TotalSeconds, 0, 15.7 - secondsSinceCrash);
        await AssertLeadsAloneAsync(deployment, next, second);
    });

    [Theory]
    [InlineData(Production)]
    [InlineData(Staging)]
    public void Replicas_of_one_environment_make_no_more_requests_than_unnamed_ones(string environment)
    {
        Assert.InRange(CountRequests(environment), 1, CountRequests(Unnamed) + 3);

        static int CountRequests(string environment)
        {
            var requests = 0;
            Deployment.Run(async deployment =>
            {
                var store = new SwitchedStore(deployment.Store);
                for (var i = 0; i < 3; i++)
                    await deployment.StartAsync(election => election.RunAs(environment), store: store);

                await deployment.DelayAsync(60);
                var before = store.Requests;
                await deployment.DelayAsync(600);
                requests = store.Requests - before;
            });
            return requests;
        }
    }

    [Fact]
    public void Production_stores_no_report_and_those_of_stopped_or_crashed_nodes_are_removed() =>
        Deployment.Run(async deployment =>
        {
            var store = new SwitchedStore(deployment.Store);
            await deployment.StartAsync(In(Staging), store: store);
            await deployment.StopAsync(await StartAsync(deployment, Staging));
            store.IsDown = true;
            await deployment.DelayAsync(60);
            var production = await StartAsync(deployment, Production);
            var election = production.Node.Election;
            await deployment.DelayAsync(60);
            await deployment.StopAsync(production);

            await StartAsync(deployment, Production);
            await StartAsync(deployment, Production);

            Assert.Empty(await deployment.Store.ListAsync($"{election}.job-commands", default));
        });

    private static void AssertNames(string message, string owner, string own)
    {
        Assert.Contains($"belongs to the environment '{owner}'", message, StringComparison.Ordinal);
        Assert.Contains($"This node is in '{own}'", message, StringComparison.Ordinal);
        Assert.Contains("key prefix", message, StringComparison.Ordinal);
    }

    private static async Task<string> ReadAsync(Replica replica) =>
        await replica.Host.Services.GetRequiredService<WarmCache<string>>().GetAsync();

    private Action<ElectionBuilder> In(string environment, string application = "Shop") => election =>
    {
        election.Services.AddSingleton<ISharedValue>(Redis);
        election.RunAs(environment, application)
            .AddJob("invoices", JobSchedule.Every(TimeSpan.FromSeconds(5)), () => _runs.Add(environment))
            .AddCacheWarming("customers", TimeSpan.FromMinutes(10), (_, _) => Task.FromResult(environment));
    };

    private async Task<Replica> StartAsync(Deployment deployment, string environment, bool hasStartCheck = true)
    {
        var store = new SwitchedStore(deployment.Store) { HasStartCheck = hasStartCheck };
        var replica = await deployment.StartAsync(In(environment), store: store);
        await deployment.DelayAsync(5);
        return replica;
    }

    private async Task<Replica> AssertStartsImmediatelyAsync(
        Deployment deployment, string environment, SwitchedStore? store = null)
    {
        var before = deployment.Now;
        store ??= new(deployment.Store) { HasStartCheck = true };
        var replica = await deployment.StartAsync(In(environment), store: store);
        Assert.InRange((deployment.Now - before).TotalSeconds, 0, 0.11);
        return replica;
    }

    private async Task AssertLeadsAloneAsync(Deployment deployment, Replica replica, string environment)
    {
        await deployment.DelayAsync(15);
        _runs.Clear();
        await deployment.DelayAsync(30);
        Assert.True(replica.Node.IsLeader);
        Assert.Equal([environment], _runs.Distinct());
        Assert.Equal("", await Deployment.HealthOfAsync(replica));
    }
}
