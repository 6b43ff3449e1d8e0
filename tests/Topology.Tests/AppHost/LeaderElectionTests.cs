using Npgsql;

namespace AspireElection.Tests.AppHost;

public sealed class LeaderElectionTests
{
    private static readonly string[] s_names = ["worker-1", "worker-2", "worker-3"];

    /// <summary>This test needs only the .NET SDK, so it runs on every operating system.</summary>
    [Fact]
    public async Task One_of_three_replicas_leads_and_warms_the_cache_and_after_a_kill_its_successor_does()
    {
        await using var topology = await RunningTopology.StartAsync("--servers", "embedded");

        var replicas = await topology.WaitForAgreementAsync(replicas: 3);
        var leader = Assert.Single(replicas, replica => replica.IsLeader);
        Assert.Equal("redis", leader.Store);
        Assert.Equal(leader.NodeId, await topology.Application.WaitForLeaderAsync("worker"));
        await topology.WaitForJobsAsync(leader, "the migrations have succeeded", jobs =>
            jobs.Any(job => job is { Job: "migrations", State: "done" }));
        await AssertWarmCacheAsync(topology, replicas);

        await topology.KillAsync(leader);

        // The AppHost restarts the killed worker, so there are three replicas again, and the successor can be any.
        replicas = await topology.WaitForAgreementAsync(replicas: 3, afterTerm: leader.Term);
        var successor = Assert.Single(replicas, replica => replica.IsLeader);
        Assert.NotEqual(leader.InstanceId, successor.InstanceId);
        await AssertWarmCacheAsync(topology, replicas);
    }

    [Fact, Suite(TestSuite.Topology)]
    public Task On_etcd_three_replicas_run_migrations_once_and_replace_a_leader_that_resigns_or_stops() =>
        ElectMigrateAndStopAsync("etcd");

    [Theory, Suite(TestSuite.Topology), AlsoTimed]
    [InlineData("redis")]
    [InlineData("postgres")]
    public Task Three_replicas_apply_each_migration_once_and_replace_a_leader_that_resigns_or_stops(string store) =>
        ElectMigrateAndStopAsync(store);

    private static async Task ElectMigrateAndStopAsync(string store)
    {
        // With the demo's schedule, the test would wait up to a minute for the cron job.
        await using var topology = await RunningTopology.StartAsync(
            ["--store", store],
            worker => worker.WithEnvironment("AspireElection__Jobs__report__Schedule", "*/5 * * * * *"));

        await CountMigrationRunsAsync(topology, await topology.WaitForAgreementAsync(replicas: 3));
        await ResignCheck.CheckAsync(topology);
        var before = await topology.WaitForAgreementAsync(replicas: 3);
        var leader = before.Single(v => v.IsLeader);
        Assert.All(before, v => Assert.Equal(store, v.Store));
        Assert.Equal(s_names, before.Select(v => v.NodeId).Order());
        var runs = await CountMigrationRunsAsync(topology, before);
        var applied = await ListAppliedMigrationsAsync(topology);

        var stop = await topology.Application.ResourceCommands.ExecuteCommandAsync(
            leader.NodeId, KnownResourceCommands.StopCommand);
        Assert.True(stop.Success, stop.Message);
        var after = await topology.WaitForAgreementAsync(replicas: 2, afterTerm: leader.Term);

        var successor = after.Single(v => v.IsLeader);
        Assert.NotEqual(leader.InstanceId, successor.InstanceId);
        Assert.Equal(runs, await CountMigrationRunsAsync(topology, after));
        Assert.Equal(applied, await ListAppliedMigrationsAsync(topology));
        await topology.WaitForJobsAsync(successor, "the cron job has succeeded", jobs =>
            jobs.Any(j => j is { Job: "report", Runs: > 0, LastError: null }));
        await AssertWarmCacheAsync(topology, after);
        await topology.WaitUntilPageShowsAsync(successor);
    }

    /// <summary>Asserts that each replica serves the migrated products, as the current leader loaded them.</summary>
    private static async Task AssertWarmCacheAsync(RunningTopology topology, IReadOnlyList<ElectionView> replicas)
    {
        foreach (var replica in replicas)
        {
            var cached = await topology.WaitForProductsAsync(replica, replica.Leader!.Term);
            Assert.Equal(["Ballot box", "Fencing mask", "Hourglass", "Padlock"], cached.Products.Select(p => p.Name));
        }
    }

    [Fact, Suite(TestSuite.Topology)]
    public async Task Quorum_replicas_elect_a_leader_and_a_killed_replica_rejoins_as_the_same_peer()
    {
        AppHostProcess.SkipUnlessLinux();
        await using var topology = await RunningTopology.StartAsync("--store", "quorum");
        var before = await topology.WaitForAgreementAsync(replicas: 3);
        var leader = before.Single(v => v.IsLeader);
        Assert.All(before, v => Assert.Equal("quorum", v.Store));
        Assert.Equal(s_names, before.Select(v => v.NodeId).Order());
        // Each quorum peer runs in the Aspire replica with the same name.
        Assert.All(before, v => Assert.Equal(
            $"service.instance.id={v.NodeId["worker-".Length..]}",
            LinuxProcess.GetVariable(ProcessesOf(v), "OTEL_RESOURCE_ATTRIBUTES")));
        Assert.All(
            await topology.WaitForJobsAsync(before[0], "the migrations job is reported as skipped", all =>
                all.Any(j => j.Job == "migrations" && j.State.StartsWith("skipped", StringComparison.Ordinal))),
            j => Assert.Null(j.LastError));

        LinuxProcess.Send(ProcessesOf(leader), Signal.Kill);
        // The killed replica may restart before the test's next poll. It then neither votes nor campaigns for one lease
        // duration, so another replica becomes leader.
        var restarted = await topology.WaitForAgreementAsync(replicas: 3, afterTerm: leader.Term);
        Assert.NotEqual(leader.NodeId, restarted.Single(v => v.IsLeader).NodeId);
        Assert.Contains(restarted, v => v.NodeId == leader.NodeId);
    }

    [Fact, Suite(TestSuite.Topology), AlsoTimed]
    public async Task An_exited_worker_is_restarted_after_five_seconds()
    {
        await using var topology = await RunningTopology.StartAsync("--store", "file");
        var victim = (await topology.WaitForAgreementAsync(replicas: 3)).First(v => !v.IsLeader);
        var id = victim.NodeId;

        var exited = WaitForStateAsync(topology, id, s => KnownResourceStates.TerminalStates.Contains(s));
        await topology.KillAsync(victim);
        await exited;
        var watch = System.Diagnostics.Stopwatch.StartNew();
        await WaitForStateAsync(topology, id, s => s == KnownResourceStates.Running);

        Assert.True(watch.Elapsed >= TimeSpan.FromSeconds(4), $"The restart took only {watch.Elapsed}.");
        TimingBounds.AssertAtMost(TimeSpan.FromSeconds(12), watch.Elapsed, "The restart");
        await topology.WaitForAgreementAsync(replicas: 3);
    }

    /// <summary>
    /// Finds a replica's processes by its address, because other topologies on this machine use the same names.
    /// </summary>
    private static IReadOnlyList<int> ProcessesOf(ElectionView replica)
    {
        var address = new Uri(replica.Members.Single(m => m.InstanceId == replica.InstanceId).Address!);
        return LinuxProcess.FindByVariable($"ASPNETCORE_URLS={address.GetLeftPart(UriPartial.Authority)}");
    }

    private static Task<ResourceEvent> WaitForStateAsync(
        RunningTopology topology, string id, Func<string, bool> predicate) =>
        topology.Application.ResourceNotifications
            // Wait on the resource name, because WaitForResourceAsync does not accept a replica's ID.
            .WaitForResourceAsync("worker", e =>
                e.ResourceId == id && e.Snapshot.State?.Text is { } state && predicate(state))
            .WaitAsync(TimeSpan.FromSeconds(60));

    /// <summary>
    /// Returns how often the migrations job has run, which must be at most once per replica. One that starts during a
    /// run does not rely on it, and runs with nothing to apply.
    /// </summary>
    private static async Task<long> CountMigrationRunsAsync(
        RunningTopology topology, IReadOnlyList<ElectionView> replicas)
    {
        long runs = 0;
        foreach (var replica in replicas)
        {
            var jobs = await topology.WaitForJobsAsync(replica, "migrations have run", all =>
                all.Any(j => j is { Job: "migrations", Runs: > 0 }));
            var migrations = jobs.Single(j => j.Job == "migrations");
            Assert.InRange(migrations.Runs, 1, s_names.Length);
            Assert.Null(migrations.LastError);
            runs = Math.Max(runs, migrations.Runs);
        }

        return runs;
    }

    private static async Task<string[]> ListAppliedMigrationsAsync(RunningTopology topology)
    {
        await using var database =
            NpgsqlDataSource.Create((await topology.Application.GetConnectionStringAsync("postgres"))!);
        await using var command =
            database.CreateCommand("SELECT file || ' by term ' || term FROM applied_migrations ORDER BY file");
        await using var reader = await command.ExecuteReaderAsync();
        var applied = new List<string>();
        while (await reader.ReadAsync()) applied.Add(reader.GetString(0));
        Assert.NotEmpty(applied);
        return [.. applied];
    }
}
