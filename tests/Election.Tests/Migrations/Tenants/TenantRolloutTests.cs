using System.Net.Sockets;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Partitions;
using AspireElection.Stores.InProcess;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Simulation;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AspireElection.Tests.Migrations.Tenants;

/// <summary>The start of a build that migrates a database for each tenant.</summary>
public sealed class TenantRolloutTests : TenantTests
{
    [Fact]
    public void New_replicas_start_when_every_tenant_is_migrated_once_beside_an_old_leader() => Run(async () =>
    {
        Tenants.SignUp(Keys(30));
        Tenants.Catalog.Add(new("left", Ends: DateTimeOffset.UnixEpoch) { IsPaused = true });
        await using var old = await Create("old", schema: 1).LeadAsync();
        Tenants.Applied.Clear();
        await using var first = Create("first", schema: 2);
        await using var second = Create("second", schema: 2);

        Task[] starts = [first.StartAsync(), second.StartAsync()];
        await Task.WhenAny(starts);

        Assert.Equal(Tenants.Catalog.Select(tenant => $"{tenant.Key}:2").Order(), Tenants.Applied.Order());
        Assert.Equal(8, Tenants.MostRunning);
        await Task.WhenAll(starts);
        Assert.True(old.Node.IsLeader);
    });

    [Fact]
    public void The_source_is_called_only_after_the_steps_before_it() => Run(async () =>
    {
        var callsBefore = -1;
        await using var replica = Create("one", election => Tenants.AddStep(
            election.AddStep(() =>
            {
                callsBefore = Tenants.SourceCalls;
                Tenants.SignUp("first");
            }),
            schema: 1));

        await replica.StartAsync();

        Assert.Equal(0, callsBefore);
        Assert.Equal(["first:1"], Tenants.Applied);
    });

    [Fact]
    public void A_pass_reports_its_progress_in_the_log_and_the_jobs_state() => Run(async () =>
    {
        Tenants.SignUp(Keys(4));
        Tenants.Durations["t04"] = TimeSpan.FromSeconds(30);
        Tenants.Durations["t03"] = TimeSpan.FromSeconds(5);
        await using var replica = Create("one", schema: 1);

        var start = replica.StartAsync();

        await replica.UntilLoggedAsync("migrated schema for 3 of 4 tenants, and 0 failed");
        Assert.Equal(0.75, (await replica.StateAsync())!.Progress);
        await start;
    });

    [Fact]
    public void A_broken_tenant_holds_the_start_and_is_named_while_the_others_are_migrated() => Run(async () =>
    {
        Tenants.SignUp(Keys(20));
        await DeployAsync(schema: 1);
        Tenants.Broken.UnionWith(["t02", "t11"]);
        await using var replica = Create("new", schema: 2);

        var start = replica.StartAsync();
        await World.DelayAsync(LongTime);

        Assert.False(start.IsCompleted);
        Assert.Equal(18, Tenants.Applied.Count);
        Assert.Single(Tenants.Opened, "t01");
        Assert.Equal(
            "schema is not migrated for 2 of 20 tenants: 't02', 't11'. The error of 't02': t02 has a duplicate row",
            (await replica.StateAsync())!.LastError);
        Tenants.Broken.Clear();
        await start;
        Assert.Equal(20, Tenants.Applied.Count);
    });

    [Fact]
    public void An_allowed_broken_tenant_makes_each_replica_degraded_until_a_retry_succeeds() => Run(async () =>
    {
        Tenants.SignUp(Keys(3));
        Tenants.Broken.Add("t02");
        await using var first = await Create("first", schema: 1, maxBroken: 1).StartAsync();
        await using var second = await Create("second", schema: 1, maxBroken: 1).StartAsync();
        await World.DelayAsync(TimeSpan.FromSeconds(20));

        foreach (var health in new[] { await CheckHealthAsync(first), await CheckHealthAsync(second) })
        {
            Assert.Equal(HealthStatus.Degraded, health.Status);
            Assert.Contains(health.Entries.Values, entry => entry.Description?.Contains("'t02'") == true);
        }

        Tenants.Broken.Clear();
        await World.DelayAsync(TimeSpan.FromSeconds(45));
        Assert.Single(Tenants.Applied, "t02:1");
        Assert.Equal(HealthStatus.Healthy, (await CheckHealthAsync(first)).Status);
        Assert.Equal(HealthStatus.Healthy, (await CheckHealthAsync(second)).Status);
    });

    [Fact]
    public void More_broken_tenants_than_allowed_hold_the_start() => Run(async () =>
    {
        Tenants.SignUp(Keys(3));
        Tenants.Broken.UnionWith(["t01", "t02"]);
        await using var replica = Create("one", schema: 1, maxBroken: 1);

        var start = replica.StartAsync();
        await World.DelayAsync(LongTime);

        Assert.False(start.IsCompleted);
        Tenants.Broken.Remove("t01");
        await start;
    });

    [Fact]
    public void An_ordinary_restart_opens_no_tenants_database() => Run(async () =>
    {
        Tenants.SignUp(Keys(20));
        await DeployAsync(schema: 1);

        await using var replica = await Create("one", schema: 1).LeadAsync();
        await World.DelayAsync(LongTime);

        Assert.Empty(Tenants.Opened);
    });

    [Fact]
    public void A_restart_migrates_a_tenant_without_a_record_before_the_host_starts() => Run(async () =>
    {
        Tenants.SignUp(Keys(5));
        await DeployAsync(schema: 1);
        Tenants.SignUp("late");

        await using var replica = await Create("one", schema: 1).StartAsync();

        Assert.Equal(["late:1"], Tenants.Applied);
        Assert.Equal(["late"], Tenants.Opened);
    });

    [Fact]
    public void After_the_build_has_succeeded_a_broken_tenant_only_makes_a_restart_degraded() => Run(async () =>
    {
        Tenants.SignUp(Keys(2));
        await DeployAsync(schema: 1);
        Tenants.SignUp("late");
        Tenants.Broken.Add("late");

        await using var replica = await Create("one", schema: 1).LeadAsync();

        await Poll.UntilAsync(
            async () => (await CheckHealthAsync(replica)).Status == HealthStatus.Degraded, "the health is Degraded");
    });

    [Fact]
    public void A_stopped_pass_continues_with_the_tenants_that_it_has_not_finished() => Run(async () =>
    {
        Tenants.SignUp(Keys(12));
        Tenants.Durations["t03"] = LongTime;
        var first = Create("first", schema: 1);
        var start = first.StartAsync();
        await UntilAsync(() => Tenants.Applied.Count == 11, "all but one are migrated");
        await World.DelayAsync(TimeSpan.FromSeconds(1));
        await first.DisposeAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => start);
        Assert.Empty(Tenants.Running);
        Tenants.Opened.Clear();

        await using var second = await Create("second", schema: 1).StartAsync();

        Assert.Equal(["t03"], Tenants.Opened);
        Assert.Equal(12, Tenants.Applied.Count);
    });

    [Fact]
    public void A_tenant_that_is_deleted_during_a_pass_gets_no_database() => Run(async () =>
    {
        Tenants.SignUp(Keys(80));
        await using var replica = Create("one", schema: 1);
        var start = replica.StartAsync();
        await UntilAsync(() => Tenants.Applied.Count > 0, "the pass has begun");

        Tenants.Delete("t80");
        await start;

        Assert.Equal(79, Tenants.Schemas.Count);
    });

    [Fact]
    public void Run_again_opens_all_tenants_and_migrates_a_restored_database() => Run(async () =>
    {
        Tenants.SignUp(Keys(3));
        await DeployAsync(schema: 2);
        await using var replica = await Create("one", schema: 2).LeadAsync();
        Tenants.Schemas["t02"] = 1;

        await replica.Node.RunJobAsync("migrations");
        await replica.WaitForAsync();

        Assert.Equal(Keys(3), Tenants.Opened.Order());
        Assert.Equal(["t02:2"], Tenants.Applied);
    });

    [Fact]
    public void A_store_without_the_records_opens_all_tenants() => Run(async () =>
    {
        Tenants.SignUp(Keys(3));
        await DeployAsync(schema: 1);
        await using var empty = new InProcessStore(World.Clock);

        await using var replica = await Create("one", e => Tenants.AddStep(e, schema: 1), store: empty).StartAsync();

        Assert.Equal(Keys(3), Tenants.Opened.Order());
        Assert.Empty(Tenants.Applied);
    });

    [Fact]
    public void A_restart_while_the_store_is_down_checks_the_databases_and_serves_them() => Run(async () =>
    {
        Tenants.SignUp(Keys(3));
        await DeployAsync(schema: 1);
        var down = new InterceptedStore(Store) { Failure = new StoreUnavailableException("It is down.") };

        await using var replica = await Create("one", e => Tenants.AddStep(e, schema: 1), store: down).StartAsync();

        Assert.Equal(Keys(3), Tenants.Opened.Order());
        await replica.Node.EnsureMigratedAsync("t01");
    });

    [Fact]
    public void A_restart_while_the_catalog_is_down_starts_and_reports_the_source() => Run(async () =>
    {
        Tenants.SignUp(Keys(3));
        await DeployAsync(schema: 1);
        Tenants.SourceError = new SocketException();

        await using var replica = await Create("one", schema: 1).StartAsync();

        await replica.UntilLoggedAsync("the source of the tenants of schema failed");
    });

    [Fact]
    public void A_tenant_that_the_old_build_signs_up_is_migrated_by_the_new_one_within_seconds() => Run(async () =>
    {
        await using var old = await Create("old", schema: 1).LeadAsync();
        await using var next = await Create("new", schema: 2).StartAsync();
        await World.DelayAsync(TimeSpan.FromSeconds(1));

        Tenants.SignUp("late");
        await old.Node.EnsureMigratedAsync("late");
        await World.DelayAsync(TimeSpan.FromSeconds(10));

        Assert.Equal(2, Tenants.Schemas["late"]);
        Assert.False(Tenants.HasOverlapped);
    });

    [Fact]
    public void A_partition_waits_for_its_keys_schema_unless_the_key_is_no_tenant() => Run(async () =>
    {
        Tenants.SignUp("ready", "broken");
        Tenants.Broken.Add("broken");
        Tenants.Durations["late"] = TimeSpan.FromSeconds(40);
        Dictionary<string, int> firstSeen = [];
        await using var replica = Create("one", election => Tenants.AddStep(election, schema: 1, maxBroken: 1)
            .AddPartitionedJob("bill", JobSchedule.Every(TimeSpan.FromSeconds(5)), ListAsync, RecordAsync));
        await replica.LeadAsync();
        await UntilAsync(() => firstSeen.Count >= 2, "two partitions have run");

        Tenants.SignUp("late");
        await UntilAsync(() => firstSeen.ContainsKey("late"), "the new tenant's partition has run");
        Assert.DoesNotContain("broken", firstSeen.Keys);
        Tenants.Broken.Clear();
        await UntilAsync(() => firstSeen.ContainsKey("broken"), "the repaired tenant's partition has run");

        Assert.Equal(new() { ["ready"] = 1, ["other"] = 0, ["late"] = 1, ["broken"] = 1 }, firstSeen);

        Task<IEnumerable<PartitionKey>> ListAsync(IServiceProvider services, CancellationToken token) =>
            Task.FromResult<IEnumerable<PartitionKey>>([.. Tenants.Catalog, new("other")]);

        Task RecordAsync(JobContext context, CancellationToken token) => Task.FromResult(
            firstSeen.TryAdd(context.Partition!.Key, Tenants.Schemas.GetValueOrDefault(context.Partition.Key)));
    });

    [Fact]
    public void Two_steps_with_the_same_migrations_have_separate_records() => Run(async () =>
    {
        var archive = new TenantWorld(World.Clock);
        Tenants.SignUp("acme");
        archive.SignUp("acme");

        await using var replica =
            await Create("one", election => archive.AddStep(Tenants.AddStep(election, 1), 1)).StartAsync();

        Assert.Equal(["acme:1", "acme:1"], [.. Tenants.Applied, .. archive.Applied]);
    });
}
