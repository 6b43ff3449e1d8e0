using AspireElection.Tests.Servers;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Migrations;

namespace AspireElection.Tests.EntityFrameworkCore;

/// <summary>Tests EF Core migrations that fail after the server has committed a part of them.</summary>
public abstract class MySqlProtocolRetryTests(MySqlProtocolServer server, ServerVersion version)
{
    private const int DuplicateEntry = 1062;
    private const string ToCents = "UPDATE prices SET amount = amount * 100";

    private readonly string _database = $"shop_{Guid.NewGuid():N}";

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task No_replica_retries_a_failed_migration_until_a_build_changes_it(bool isFirstDeployment)
    {
        if (!isFirstDeployment)
            await DeployAsync(change: null);

        await using var first = await FailAsync(ConvertAndIndex, times: 2);
        await using var second = await FailAsync(ConvertAndIndex, times: 1);

        Assert.Equal(500L, await ReadAmountAsync());
        Assert.Matches("2_Change .* may be partly applied.*Duplicate entry.*Run again", await ReadErrorAsync(second));
        await DeployAsync(migration => migration.CreateIndex("by_code", "prices", "code"));
        Assert.Equal(0L, await server.QueryAsync($"SELECT count(*) FROM {_database}.election_unfinished_migrations"));
    }

    [Fact]
    public async Task EnsureCreated_as_a_migration_step_creates_the_tables_beside_the_election()
    {
        await using var host = new ShopHost(
            options => options.UseMySql($"{server.ConnectionString};Database={_database}", version),
            election => election.AddMigrations<ShopContext>((db, token) => db.Database.EnsureCreatedAsync(token)));

        await host.MigrateAsync();

        Assert.Equal(0, await host.WithContextAsync(db => db.Orders.CountAsync()));
    }

    [Fact]
    public async Task Run_again_permits_one_more_attempt_also_if_the_previous_build_receives_it()
    {
        await using var old = Create(change: null);
        await old.MigrateAsync();
        await using var next = await FailAsync(ConvertAndIndex, times: 1);

        await next.Node.RunJobAsync("migrations");
        var failures = ScriptedContext.CountFailures(next);
        await next.UntilAsync(() => ScriptedContext.CountFailures(next) >= failures + 2, "two more attempts fail");
        Assert.Equal(50_000L, await ReadAmountAsync());

        await server.QueryAsync($"UPDATE {_database}.prices SET amount = 5, code = id");
        await old.Node.RunJobAsync("migrations");
        await next.MigrateAsync();
        Assert.Equal(500L, await ReadAmountAsync());
    }

    [Fact]
    public async Task A_migration_whose_SQL_has_a_random_value_does_not_count_as_changed()
    {
        await using var host = await FailAsync(
            migration =>
            {
                migration.Sql($"SELECT '{Guid.NewGuid()}'");
                ConvertAndIndex(migration);
            },
            times: 2);

        Assert.Equal(500L, await ReadAmountAsync());
    }

    [Fact]
    public async Task An_interrupted_migration_is_not_retried()
    {
        await DeployAsync(change: null);
        await using (var stopped = Create(ConvertAndHang))
        {
            _ = stopped.MigrateAsync();
            await Wait.UntilAsync(async () => await ReadAmountAsync() is 500L, "the update is committed");
        }

        await using var next = await FailAsync(ConvertAndHang, times: 1);

        Assert.Contains("is blocked: It was interrupted.", await ReadErrorAsync(next), StringComparison.Ordinal);
        Assert.Equal(500L, await ReadAmountAsync());

        static void ConvertAndHang(MigrationBuilder migration)
        {
            migration.Sql(ToCents);
            migration.CreateIndex("by_code", "prices", "code");
            migration.Sql("SELECT id FROM prices WHERE SLEEP(25)");
        }
    }

    [Theory]
    [InlineData("before")]
    [InlineData("after")]
    public async Task A_failure_outside_a_migrations_commands_is_retried(string when)
    {
        var failing = when;
        await using var host = Create(
            migration => migration.Sql(failing == "before" ? throw new IOException("No script.") : ToCents),
            options => options.UseAsyncSeeding((_, _, _) =>
                failing == "after" ? throw new IOException("No seed.") : Task.CompletedTask));
        var migrated = host.MigrateAsync();
        Assert.StartsWith("No s", await ReadErrorAsync(host), StringComparison.Ordinal);

        failing = null;
        await migrated;

        Assert.Equal(500L, await ReadAmountAsync());
    }

    private static void ConvertAndIndex(MigrationBuilder migration)
    {
        migration.Sql(ToCents);
        migration.CreateIndex("by_code", "prices", "code", unique: true);
    }

    private static async Task<string?> ReadErrorAsync(ShopHost host)
    {
        var migrator = host.Node.Work.Prepare().Migrator!;
        await host.UntilAsync(() => migrator.LastError is not null, "an attempt has failed");
        return migrator.LastError;
    }

    private Task<object?> ReadAmountAsync() => server.QueryAsync($"SELECT max(amount) FROM {_database}.prices");

    private async Task DeployAsync(Action<MigrationBuilder>? change)
    {
        await using var host = Create(change);
        await host.MigrateAsync();
    }

    private async Task<ShopHost> FailAsync(Action<MigrationBuilder> change, int times)
    {
        var host = Create(change);
        _ = host.MigrateAsync();
        await host.UntilAsync(() => ScriptedContext.CountFailures(host) >= times, $"{times} attempts fail");
        return host;
    }

    /// <summary>The execution strategy treats a duplicate as transient, as it does a lock timeout.</summary>
    private ShopHost Create(Action<MigrationBuilder>? change, Action<DbContextOptionsBuilder>? configure = null) =>
        ScriptedContext.CreateHost(
            options =>
            {
                options.UseMySql(
                    $"{server.ConnectionString};Database={_database}",
                    version,
                    mysql => mysql.EnableRetryOnFailure(3, TimeSpan.FromMilliseconds(1), [DuplicateEntry]));
                configure?.Invoke(options);
            },
            change);
}

public sealed class MariaDbRetryTests(MariaDbServer server)
    : MySqlProtocolRetryTests(server, new MariaDbServerVersion("10.11")), IClassFixture<MariaDbServer>;

public sealed class MySqlRetryTests(MySqlServer server)
    : MySqlProtocolRetryTests(server, new MySqlServerVersion("8.4")), IClassFixture<MySqlServer>;
