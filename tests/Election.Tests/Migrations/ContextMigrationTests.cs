using AspireElection.Hosting;
using AspireElection.Tests.EntityFrameworkCore;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AspireElection.Tests.Migrations;

/// <summary><c>AddMigrations</c> without a function, on SQLite.</summary>
[Suite(TestSuite.Slow)]
public sealed class ContextMigrationTests : IDisposable
{
    private const string Migrating = "Acquiring an exclusive lock for migration";

    private readonly LockFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_replica_migrates_only_if_the_database_has_pending_migrations()
    {
        Assert.Contains(Migrating, await MigrateAsync(), StringComparison.Ordinal);
        Assert.DoesNotContain(Migrating, await MigrateAsync(), StringComparison.Ordinal);
        File.Delete(Path.Combine(_folder.Path, "shop.db-election"));
        Assert.DoesNotContain(Migrating, await MigrateAsync(), StringComparison.Ordinal);
        File.Delete(Path.Combine(_folder.Path, "shop.db"));
        Assert.Contains(Migrating, await MigrateAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Seeding_runs_on_each_start()
    {
        var seeded = 0;
        for (var start = 0; start < 2; start++)
            await MigrateAsync(options => options.UseAsyncSeeding((_, _, _) => Task.FromResult(++seeded)));
        Assert.Equal(2, seeded);
    }

    [Fact]
    public async Task Synchronous_seeding_runs_too()
    {
        var seeded = 0;
        await MigrateAsync(options => options.UseSeeding((_, _) => seeded++));
        Assert.Equal(1, seeded);
    }

    [Fact]
    public async Task Migrations_run_with_another_store_in_order_with_a_function_and_keep_WAL()
    {
        var orders = -1;
        await using var host = new ShopHost(UseFile, election => election.UseInProcess()
            .AddMigrations<ShopContext>()
            .AddMigrations<ShopContext>(async (db, stopping) => orders = await db.Orders.CountAsync(stopping)));

        await host.MigrateAsync();

        Assert.Equal(0, orders);
        Assert.Equal(
            ["wal"],
            await host.WithContextAsync(db => db.Database.SqlQuery<string>($"PRAGMA journal_mode").ToListAsync()));
    }

    [Fact]
    public async Task A_lock_row_that_a_killed_migrator_left_is_removed()
    {
        await using var host = new ShopHost(UseFile, election => election.AddMigrations<ShopContext>());
        await host.WithContextAsync(db => db.Database.ExecuteSqlRawAsync("""
            CREATE TABLE __EFMigrationsLock (Id INTEGER PRIMARY KEY, Timestamp TEXT NOT NULL);
            INSERT INTO __EFMigrationsLock VALUES (1, '2026-01-01 00:00:00+00:00');
            """));

        await host.MigrateAsync();

        Assert.Contains("removed the lock", host.Log, StringComparison.Ordinal);
        Assert.Equal(0, await host.WithContextAsync(db => db.Orders.CountAsync()));
    }

    [Fact]
    public async Task A_context_without_migrations_fails_the_start()
    {
        await using var host = new ShopHost(election => election.UseInProcess()
            .AddMigrations<ContextWithoutMigrations>().Services.AddDbContext<ContextWithoutMigrations>(UseFile));
        var error = await Assert.ThrowsAsync<InvalidOperationException>(host.StartAsync);
        Assert.Contains("ContextWithoutMigrations has no migrations", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_malformed_connection_string_fails_the_start_without_its_password_on_another_store()
    {
        await using var host = new ShopHost(
            options => options.UseNpgsql("postgresql://shop:s3cret@db/shop?sslmode=require"),
            election => election.UseInProcess().AddMigrations<ShopContext>());

        var error = await Assert.ThrowsAnyAsync<ArgumentException>(host.StartAsync);

        Assert.DoesNotContain("s3cret", error + host.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task In_memory_SQLite_gets_its_tables_from_the_model_if_the_migrations_are_for_another_provider()
    {
        await using var connection = new SqliteConnection("Data Source=:memory:");
        await connection.OpenAsync();
        await using var host = new ShopHost(election => election.UseDbContext<ForeignContext>()
            .AddMigrations<ForeignContext>()
            .Services.AddDbContext<ForeignContext>(
                options => ShopHost.AllowManyProviders(options).UseSqlite(connection)));

        await host.MigrateAsync();

        await using var scope = host.Services.CreateAsyncScope();
        Assert.Equal(0, await scope.ServiceProvider.GetRequiredService<ForeignContext>().Orders.CountAsync());
        Assert.DoesNotContain("dotnet ef", host.Log, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(WarningBehavior.Throw)]
    [InlineData(WarningBehavior.Log)]
    [InlineData(WarningBehavior.Ignore)]
    public async Task A_model_that_has_changed_without_a_migration_is_reported_if_EF_Core_would_throw(
        WarningBehavior behavior)
    {
        var ignoresWarning = behavior != WarningBehavior.Throw;
        await using var host = new ShopHost(election => election.UseDbContext<ForeignContext>()
            .AddMigrations<ForeignContext>()
            .Services.AddDbContext<ForeignContext>(options =>
            {
                UseFile(options);
                if (behavior == WarningBehavior.Log)
                    options.ConfigureWarnings(all => all.Log(RelationalEventId.PendingModelChangesWarning));
                if (behavior == WarningBehavior.Ignore)
                    options.ConfigureWarnings(all => all.Ignore(RelationalEventId.PendingModelChangesWarning));
            }));
        await using var scope = host.Services.CreateAsyncScope();
        await scope.ServiceProvider.GetRequiredService<ForeignContext>().Database.ExecuteSqlRawAsync("""
            CREATE TABLE __EFMigrationsHistory (MigrationId TEXT PRIMARY KEY, ProductVersion TEXT NOT NULL);
            INSERT INTO __EFMigrationsHistory VALUES ('20260101000000_Foreign', '10.0.0');
            """);

        await host.MigrateAsync();
        var logOfWait = host.Log;
        await host.LeadAsync();
        await host.Services.GetRequiredService<Elections>().Candidates[0].Work.Workload.Migrator!.MismatchCheck;

        var health = await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        var descriptions = string.Concat(health.Entries.Values.Select(check => check.Description));
        Assert.Equal(ignoresWarning ? HealthStatus.Healthy : HealthStatus.Degraded, health.Status);
        Assert.Equal(!ignoresWarning, descriptions.Contains("'dotnet ef migrations add'", StringComparison.Ordinal));
        Assert.All(
            [logOfWait, host.Log],
            log => Assert.Equal(ignoresWarning ? 0 : 1, log.AsSpan().Count("so its queries may fail")));
    }

    private void UseFile(DbContextOptionsBuilder options) => ShopHost.AllowManyProviders(options)
        .UseSqlite($"Data Source={Path.Combine(_folder.Path, "shop.db")};Pooling=False");

    private async Task<string> MigrateAsync(Action<DbContextOptionsBuilder>? configure = null)
    {
        await using var host = new ShopHost(UseFile + configure, election => election.AddMigrations<ShopContext>());
        await host.MigrateAsync();
        return host.Log;
    }
}
