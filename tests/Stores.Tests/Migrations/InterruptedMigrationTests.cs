using System.Text.Json;
using AspireElection.FaultNodes;
using AspireElection.Tests.Faults.Harness;

namespace AspireElection.Tests.Migrations;

/// <summary>
/// Each of three migrations takes effect exactly once, even if the database restarts or the migrating node dies while
/// they run.
/// </summary>
[Suite(TestSuite.Faults)]
public sealed class InterruptedMigrationTests
{
    private const string First = "CREATE TABLE effects (file text NOT NULL); INSERT INTO effects VALUES ('first')";
    private const string Second = "INSERT INTO effects VALUES ('second')";
    private const string Third = "INSERT INTO effects VALUES ('third')";
    private const string WaitAtGate = "LOCK TABLE gate";

    private static readonly TimeSpan LeaseDuration = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    [Fact]
    public Task Each_migration_takes_effect_once_if_the_database_is_killed_during_a_migration() =>
        RunAsync("middle", "database killed");

    [Theory]
    [InlineData("before", "database restarted")]
    [InlineData("before", "migrator killed")]
    [InlineData("middle", "database restarted")]
    [InlineData("middle", "migrator killed")]
    [InlineData("after", "database killed")]
    [InlineData("after", "migrator killed")]
    public Task Each_migration_takes_effect_once_if_the_database_restarts_or_the_migrator_is_killed(
        string moment, string fault) =>
        RunAsync(moment, fault);

    private static async Task RunAsync(string moment, string fault)
    {
        using var folder = new LockFolder();
        // Block before or in the middle of the second migration, or in the third after the second has committed.
        await WriteAsync(folder, "0001_first.sql", First);
        await WriteAsync(
            folder,
            "0002_second.sql",
            moment switch
            {
                "before" => $"{WaitAtGate}; {Second}",
                "middle" => $"{Second}; {WaitAtGate}",
                _ => Second,
            });
        await WriteAsync(folder, "0003_third.sql", moment == "after" ? $"{WaitAtGate}; {Third}" : Third);
        await using var cluster = await Cluster.LaunchAsync(
            "postgres", LeaseDuration, 3, sameId: false, $"{Variables.Migrations}={folder.Path}");
        var testbed = (PostgresTestbed)cluster.Testbed;
        await UntilAsync(
            async () =>
                await testbed.QueryAsync<long>(
                    "SELECT count(*) FROM pg_locks WHERE NOT granted AND relation = 'gate'::regclass") > 0,
            "a migration is blocked at the gate");

        Assert.All(cluster.Nodes, node => Assert.Null(node.Process.Address));
        if (fault == "migrator killed")
        {
            (await FindMigratorAsync(cluster)).Process.Kill();
            await testbed.OpenGateAsync();
        }
        else
        {
            if (fault == "database killed")
                testbed.Server.Kill();
            await testbed.Server.RestartAsync(keepData: true);
        }

        await cluster.RestoreAsync();
        await UntilAsync(
            async () => await StateAsync(await cluster.WaitForLeaderAsync()) == "done", "the migrations are done");
        Assert.Equal(
            "first second third",
            await testbed.QueryAsync<string>("SELECT string_agg(file, ' ' ORDER BY file) FROM effects"));
        Assert.Equal(3L, await testbed.QueryAsync<long>("SELECT count(*) FROM applied_migrations"));
        await cluster.CheckJobsAsync();
        Assert.True(cluster.Recording.Problems() is [], string.Join('\n', cluster.Recording.Problems()));
    }

    private static async Task<Node> FindMigratorAsync(Cluster cluster)
    {
        await using var store = await cluster.Testbed.OpenStoreAsync();
        using var timeout = new CancellationTokenSource(Limit);
        var held = await store.ObserveAsync($"{Testbed.Election}.migrations", timeout.Token)
            .FirstAsync(sighting => sighting.Leader is not null, timeout.Token);
        return cluster.Nodes.Single(node => node.NodeId == held.Leader!.NodeId);
    }

    private static Task WriteAsync(LockFolder folder, string file, string sql) =>
        File.WriteAllTextAsync(Path.Combine(folder.Path, file), sql);

    private static async Task<string?> StateAsync(Node leader)
    {
        using var jobs = JsonDocument.Parse(await leader.Process.GetAsync("/jobs"));
        return jobs.RootElement.EnumerateArray()
            .Single(j => j.GetProperty("job").GetString() == "migrations")
            .GetProperty("state")
            .GetString();
    }

    private static Task UntilAsync(Func<Task<bool>> condition, string description) => Wait.UntilAsync(
        async () =>
        {
            try
            {
                return await condition();
            }
            catch (Exception exception) when (exception is Npgsql.NpgsqlException or HttpRequestException)
            {
                // The database or the node is not available yet.
                return false;
            }
        },
        description, within: Limit);
}
