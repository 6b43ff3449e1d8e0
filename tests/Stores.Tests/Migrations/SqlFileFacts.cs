using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Stores.InProcess;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Servers;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace AspireElection.Tests.Migrations;

/// <summary>Base class for tests of SQL files. Each test uses a database that does not exist yet.</summary>
public abstract class SqlFileFacts(PostgresServer postgres) : IClassFixture<PostgresServer>, IAsyncDisposable
{
    protected const string Prices = "CREATE TABLE prices (cents int); INSERT INTO prices VALUES (100)";

    protected PostgresServer Postgres => postgres;

    protected InProcessStore Store { get; } = new();

    protected string Database { get; } = $"shop_{Guid.NewGuid():n}";

    /// <summary>Replaces the connection string of the replicas that are created afterward.</summary>
    protected string? ReplicaConnectionString { get; set; }

    protected string ConnectionString => $"{Postgres.ConnectionString};Database={Database}";

    public ValueTask DisposeAsync() => Store.DisposeAsync();

    /// <summary>Applies the files, and returns the replica's log.</summary>
    protected async Task<IReadOnlyList<string>> MigrateAsync(params string[] files)
    {
        await using var replica = CreateReplica(Store, files);
        var waiting = replica.WaitForAsync();
        await Wait.UntilAsync(
            () =>
                waiting.IsCompleted ||
                replica.Log.Any(line => line.Contains("will be retried", StringComparison.Ordinal)),
            "the migrations end",
            within: TimeSpan.FromMinutes(1));
        Assert.True(waiting.IsCompletedSuccessfully, string.Join('\n', replica.Log));
        return [.. replica.Log];
    }

    protected async Task<string> FailAsync(params string[] files)
    {
        await using var replica = CreateReplica(Store, files);
        _ = replica.WaitForAsync();
        string? error = null;
        await Wait.UntilAsync(
            async () => (error = (await replica.StateAsync())?.LastError) is not null,
            "the migrations fail",
            within: TimeSpan.FromMinutes(1));
        return error!;
    }

    private protected Replica CreateReplica(IElectionStore store, params string[] files)
    {
        SqlMigration[] migrations = [.. files.Select((sql, index) => new SqlMigration($"{index + 1}.sql", sql))];
        return new("node", store, election =>
        {
            election.Services.AddSingleton(_ => NpgsqlDataSource.Create(ReplicaConnectionString ?? ConnectionString));
            election.AddSqlMigrations(_ => migrations);
        });
    }

    protected Task<object?> QueryAsync(string sql) => Postgres.QueryAsync(sql, Database);
}
