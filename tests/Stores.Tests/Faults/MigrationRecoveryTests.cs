using System.Text.Json;
using AspireElection.Tests.Faults.Harness;
using Npgsql;

namespace AspireElection.Tests.Faults;

/// <summary>A new leader's migrations are part of the recovery from a fault, and must end before the next.</summary>
[Suite(TestSuite.Faults)]
public sealed class MigrationRecoveryTests
{
    private const string BlockedReads = "pg_locks WHERE NOT granted AND relation = 'applied_migrations'::regclass";

    [Fact]
    public async Task The_job_check_waits_for_a_new_leader_that_migrates_because_its_database_check_failed()
    {
        await using var cluster = await Cluster.StartAsync("postgres", TestLeases.Short, nodes: 1);
        var testbed = (PostgresTestbed)cluster.Testbed;
        var runsBefore = await CountRunsAfterJobCheckAsync(cluster);
        await using var connection = await testbed.Admin.OpenConnectionAsync();
        await using var transaction = await connection.BeginTransactionAsync();
        await using var lockTable = new NpgsqlCommand("LOCK TABLE applied_migrations", connection, transaction);
        await lockTable.ExecuteNonQueryAsync();
        cluster.Nodes[0].Process.Kill();
        // The start regards the blocked check as an outage of the database, and continues without it.
        await cluster.RestoreAsync();

        var runsAfter = CountRunsAfterJobCheckAsync(cluster);
        await Wait.UntilAsync(
            async () => await testbed.QueryAsync<long>($"SELECT count(*) FROM {BlockedReads}") > 0,
            "the new leader checks the database");
        // A pooled connection that a server restart has closed fails the check in the same way.
        await testbed.QueryAsync<long>($"SELECT count(pg_terminate_backend(pid)) FROM {BlockedReads}");
        await transaction.RollbackAsync();

        Assert.True(await runsAfter > runsBefore, "the job check ended before the new leader's migrations");
        Assert.Empty(cluster.Recording.Problems());
    }

    private static async Task<long> CountRunsAfterJobCheckAsync(Cluster cluster)
    {
        await cluster.CheckJobsAsync();
        using var jobs = JsonDocument.Parse(await cluster.Nodes[0].Process.GetAsync("/jobs"));
        var migrations = jobs.RootElement.EnumerateArray()
            .Single(job => job.GetProperty("job").GetString() == "migrations");
        return migrations.GetProperty("runs").GetInt64();
    }
}
