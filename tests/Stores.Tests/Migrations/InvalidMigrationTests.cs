using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Stores.Files;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Servers;
using AspireElection.Timing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;

namespace AspireElection.Tests.Migrations;

/// <summary>Tests failing and modified migrations on a real database.</summary>
public sealed class InvalidMigrationTests(PostgresServer postgres) : IClassFixture<PostgresServer>
{
    private static readonly SqlMigration ValidMigration =
        new("0001_good.sql", "CREATE TABLE good (id int); INSERT INTO good VALUES (1)");

    [Fact]
    public async Task A_failed_migration_is_rolled_back_and_the_next_leader_retries_it()
    {
        using var folder = new LockFolder();
        var broken = new SqlMigration("0002_next.sql", "CREATE TABLE half (id int); SELECT nothing FROM nowhere");
        var failed = await LeadAsync(folder, "retried", [ValidMigration, broken]);
        Assert.Equal("failed", failed.State);
        Assert.Equal("0002_next.sql: relation \"nowhere\" does not exist (42P01) at line 1", failed.LastError);
        Assert.Equal(1L, await postgres.QueryAsync("SELECT count(*) FROM good"));
        Assert.Equal(DBNull.Value, await postgres.QueryAsync("SELECT to_regclass('half')::text"));

        var done =
            await LeadAsync(folder, "retried", [ValidMigration, broken with { Sql = "CREATE TABLE half (id int)" }]);
        Assert.Equal("done", done.State);
        Assert.Null(done.LastError);
        Assert.Equal(2, done.Runs);
        Assert.True(done.LastTerm > failed.LastTerm);
        Assert.Equal(1L, await postgres.QueryAsync("SELECT count(*) FROM good"));
        Assert.Equal("half", await postgres.QueryAsync("SELECT to_regclass('half')::text"));
    }

    [Fact]
    public async Task A_migration_that_was_modified_after_it_was_applied_is_rejected()
    {
        using var folder = new LockFolder();
        var file = new SqlMigration("0100_changed.sql", "CREATE TABLE changed (id int)");
        Assert.Equal("done", (await LeadAsync(folder, "changed", [file])).State);
        var rejected = await LeadAsync(folder, "changed", [file with { Sql = "CREATE TABLE other (id int)" }]);
        Assert.Equal("failed", rejected.State);
        Assert.StartsWith(
            "0100_changed.sql was changed after it had been applied", rejected.LastError, StringComparison.Ordinal);
        Assert.Equal(DBNull.Value, await postgres.QueryAsync("SELECT to_regclass('other')::text"));
    }

    /// <summary>Runs one node as the leader until the migration job has completed or failed.</summary>
    private async Task<JobState> LeadAsync(LockFolder folder, string election, IReadOnlyList<SqlMigration> files)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddLogging();
        builder.Services.AddSingleton(files);
        builder.Services.AddSingleton(NpgsqlDataSource.Create(postgres.ConnectionString));
        builder.AddElection(election).UseStore(_ => new FileStore(folder.Path, BootClock.Instance))
            .ListenFirst().AddSqlMigrations(_ => files);
        await using var store = new FileStore(folder.Path, BootClock.Instance);
        var before = (await JobState.ReadAllAsync(store, election, default)).SingleOrDefault()?.LastTerm ?? 0;
        using var host = builder.Build();
        await host.StartAsync();
        JobState? state = null;
        await Wait.UntilAsync(
            async () =>
            {
                state = (await JobState.ReadAllAsync(store, election, default)).SingleOrDefault();
                return state is { State: "done" or "failed" } && state.LastTerm > before;
            },
            "the migration job completes or fails");
        Assert.True(state!.State == "failed" || state.DoneVersion == SqlMigration.VersionOf(files));
        await host.StopAsync();
        return state;
    }
}
