using AspireElection.Tests.Servers;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Migrations;

namespace AspireElection.Tests.EntityFrameworkCore;

/// <summary>Tests EF Core migrations on PostgreSQL that have commands outside a transaction.</summary>
public sealed class PostgresRetryTests(PostgresServer postgres) : IClassFixture<PostgresServer>
{
    private const string ToCents = "UPDATE prices SET amount = amount * 100";
    private const string UniqueCode = "CREATE UNIQUE INDEX CONCURRENTLY IF NOT EXISTS by_code ON prices (code)";

    private readonly string _database = $"shop_{Guid.NewGuid():N}";

    [Theory]
    [InlineData(ToCents, "add this line to it: -- aspire-election:allow partial-commit")]
    [InlineData($"SET LOCAL lock_timeout = '9s'; {ToCents}", "2_Change has raw SQL (Sql call 1) before a command")]
    [InlineData($"-- aspire-election:allow partial\n{ToCents}", "2_Change allows the unknown check 'partial'")]
    public async Task Raw_SQL_before_a_concurrent_index_is_refused(string sql, string error)
    {
        await DeployAsync(change: null);
        await using var host = Create(migration =>
        {
            migration.Sql(sql);
            AddIndex(migration);
        });

        _ = host.MigrateAsync();
        await UntilLoggedAsync(host, error);

        Assert.Equal(5L, await QueryAsync("SELECT max(amount) FROM prices"));
    }

    [Theory]
    [InlineData("setting", 5)]
    [InlineData("marker", 500)]
    [InlineData("after the index", 500)]
    [InlineData("new database", 500)]
    public async Task Other_raw_SQL_beside_a_concurrent_index_is_applied(string shape, long amount)
    {
        if (shape != "new database")
            await DeployAsync(change: null);

        await DeployAsync(migration =>
        {
            migration.Sql(shape switch
            {
                "marker" => $"-- aspire-election:allow partial-commit\n{ToCents}",
                "new database" => ToCents,
                _ => "SET lock_timeout = '9s'",
            });
            AddIndex(migration);
            if (shape == "after the index")
                migration.Sql(ToCents);
        });

        Assert.Equal(amount, await QueryAsync("SELECT max(amount) FROM prices"));
    }

    [Theory]
    [InlineData("raw")]
    [InlineData("generated")]
    public async Task An_invalid_index_is_rebuilt_although_the_context_retries_by_itself(string shape)
    {
        await DeployAsync(change: null);
        await using var host = Create(migration =>
        {
            if (shape == "raw")
                migration.Sql($"-- One price per code.\n{UniqueCode}", suppressTransaction: true);
            else
                AddIndex(migration, "code");
        });

        var migrated = host.MigrateAsync();
        await host.UntilAsync(
            () => migrated.IsCompleted || ScriptedContext.CountFailures(host) >= 2, "two attempts fail");
        Assert.False(migrated.IsCompleted);
        await QueryAsync("DELETE FROM prices WHERE id = 2");
        await migrated;

        Assert.Equal(true, await QueryAsync("SELECT indisvalid FROM pg_index WHERE indrelid = 'prices'::regclass"));
    }

    [Theory]
    [InlineData("DROP INDEX by_code; CREATE INDEX by_code ON prices (code)")]
    [InlineData("CREATE INDEX IF NOT EXISTS by_code ON prices (code)")]
    public async Task A_transactional_migration_replaces_an_invalid_index(string sql)
    {
        await DeployAsync(change: null);
        await Assert.ThrowsAnyAsync<Exception>(() => QueryAsync(UniqueCode));

        await DeployAsync(migration => migration.Sql(sql));

        Assert.Equal(true, await QueryAsync("SELECT indisvalid FROM pg_index WHERE indrelid = 'prices'::regclass"));
    }

    private static void AddIndex(MigrationBuilder migration, string column = "id") => migration
        .CreateIndex("IX_Prices", "prices", column, unique: true).Annotation("Npgsql:CreatedConcurrently", true);

    private static Task UntilLoggedAsync(ShopHost host, string text) =>
        host.UntilAsync(() => host.Log.Contains(text, StringComparison.Ordinal), $"'{text}' is logged");

    private Task<object?> QueryAsync(string sql) => postgres.QueryAsync(sql, _database);

    private async Task DeployAsync(Action<MigrationBuilder>? change)
    {
        await using var host = Create(change);
        await host.MigrateAsync();
    }

    /// <summary>The execution strategy treats a duplicate as transient, as it does a lock timeout.</summary>
    private ShopHost Create(Action<MigrationBuilder>? change) => ScriptedContext.CreateHost(
        options => options.UseNpgsql(
            $"{postgres.ConnectionString};Database={_database}",
            npgsql => npgsql.EnableRetryOnFailure(3, TimeSpan.FromMilliseconds(1), ["23505"])),
        change);
}
