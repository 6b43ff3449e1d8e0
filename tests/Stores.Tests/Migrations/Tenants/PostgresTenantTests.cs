using System.Data.Common;
using AspireElection.Hosting;
using AspireElection.Stores.InProcess;
using AspireElection.Tests.EntityFrameworkCore;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Servers;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;
using Npgsql;

namespace AspireElection.Tests.Migrations.Tenants;

/// <summary>Migrates tenants' databases and schemas on PostgreSQL, through EF Core and through SQL files.</summary>
public sealed class PostgresTenantTests(PostgresServer postgres) : IClassFixture<PostgresServer>, IAsyncDisposable
{
    private const string CreateOrders = "CREATE TABLE IF NOT EXISTS orders (id int); ALTER TABLE orders ADD note text";

    /// <summary>Ends only if two tenants execute it concurrently.</summary>
    private const string MeetOtherTenant = """
        SELECT nextval('public.arrivals');
        DO $$ BEGIN
            WHILE (SELECT last_value FROM public.arrivals) < 2 LOOP PERFORM pg_sleep(0.02); END LOOP;
        END $$;
        """;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private readonly string _name = $"t{Guid.NewGuid():n}";
    private readonly InProcessStore _store = new();
    private readonly LockFolder _files = new();
    private volatile string[] _tenants = [];

    public enum Tool
    {
        Context,
        ContextWithDataSource,
        SqlFiles,
    }

    public async ValueTask DisposeAsync()
    {
        await _store.DisposeAsync();
        _files.Dispose();
    }

    [Theory]
    [InlineData(Tool.Context, "")]
    [InlineData(Tool.Context, ",public")]
    [InlineData(Tool.ContextWithDataSource, "")]
    [InlineData(Tool.SqlFiles, "")]
    [InlineData(Tool.SqlFiles, ",public")]
    public async Task Each_tenants_schema_is_created_and_migrated_and_keeps_no_connection(Tool tool, string later)
    {
        await postgres.QueryAsync($"CREATE DATABASE {_name}");
        _tenants = [.. Enumerable.Range(1, 12).Select(number => $"tenant{number}")];
        await using var replica = Create(tool, key => $"Database={_name};Search Path={key}{later}");

        await replica.StartAsync().WaitAsync(Limit);

        const string Count = "SELECT count(*) FROM information_schema.columns WHERE column_name = 'note'";
        Assert.Equal(12L, await postgres.QueryAsync(Count, _name));
        await Wait.UntilAsync(
            async () => await postgres.QueryAsync($"SELECT 1 FROM pg_stat_activity WHERE datname = '{_name}'") is null,
            "the tenants' connections are closed");
    }

    [Theory]
    [InlineData(Tool.Context)]
    [InlineData(Tool.SqlFiles)]
    public async Task Concurrent_sign_ups_on_two_replicas_create_the_database_once(Tool tool)
    {
        await using var first = await Create(tool, key => $"Database={key}").StartAsync();
        await using var second = await Create(tool, key => $"Database={key}", "second").StartAsync();
        _tenants = [_name];

        await Task.WhenAll(first.Node.EnsureMigratedAsync(_name), second.Node.EnsureMigratedAsync(_name))
            .WaitAsync(Limit);

        Assert.Equal(0L, await postgres.QueryAsync("SELECT count(note) FROM orders", _name));
        var log = first.Log.Concat(second.Log);
        Assert.Single(log, line => line.Contains($"tenant '{_name}'", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(Tool.Context)]
    [InlineData(Tool.SqlFiles)]
    public async Task A_tenants_migration_gives_up_its_lock_wait_during_a_backup_and_succeeds_afterwards(Tool tool)
    {
        await postgres.QueryAsync($"CREATE DATABASE {_name}");
        await postgres.QueryAsync("CREATE TABLE orders (id int)", _name);
        await using var backup = new NpgsqlConnection($"{postgres.ConnectionString};Database={_name};Pooling=false");
        await backup.OpenAsync();
        await using (var read = new NpgsqlCommand("BEGIN; SELECT * FROM orders", backup))
            await read.ExecuteNonQueryAsync();
        _tenants = [_name];
        await using var replica = Create(tool, key => $"Database={key}");

        var start = replica.StartAsync();

        await replica.UntilLoggedAsync("is not migrated for 1 of 1 tenants");
        Assert.Contains("lock", (await replica.StateAsync())!.LastError, StringComparison.Ordinal);
        Assert.False(start.IsCompleted);
        await backup.CloseAsync();
        await start.WaitAsync(Limit);
        Assert.Equal(0L, await postgres.QueryAsync("SELECT count(note) FROM orders", _name));
    }

    [Fact]
    public async Task The_schemas_of_one_database_apply_a_file_without_a_transaction_concurrently()
    {
        await postgres.QueryAsync($"CREATE DATABASE {_name}");
        await postgres.QueryAsync("CREATE SEQUENCE arrivals", _name);
        _tenants = ["north", "south"];
        await using var replica = new Replica("node", _store, election => election.AddTenantSqlMigrations(
            _ => [new("1.sql", $"-- aspire-election:no-transaction\n{MeetOtherTenant}")],
            ListAsync,
            (_, key) => $"{postgres.ConnectionString};Database={_name};Search Path={key}"));

        await replica.StartAsync().WaitAsync(Limit);

        Assert.DoesNotContain(replica.Log, line => line.Contains("failed for tenant", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Tenants_whose_schemas_an_interceptor_selects_are_migrated_concurrently()
    {
        await postgres.QueryAsync($"CREATE DATABASE {_name}");
        await postgres.QueryAsync("CREATE SEQUENCE arrivals", _name);
        _tenants = ["north", "south"];
        await using var replica = new Replica("node", _store, election => election.AddTenantMigrations(
            ListAsync,
            (_, key) => new MeetingContext(ShopHost.AllowManyProviders(new DbContextOptionsBuilder())
                .UseNpgsql($"{postgres.ConnectionString};Database={_name}")
                .AddInterceptors(new SchemaSelector(key)).Options)));

        await replica.StartAsync().WaitAsync(Limit);

        const string Count = "SELECT count(*) FROM pg_tables WHERE tablename = '__EFMigrationsHistory'";
        Assert.Equal(2L, await postgres.QueryAsync(Count, _name));
    }

    [Fact]
    public async Task A_tenant_whose_schema_shares_the_history_of_another_is_refused()
    {
        await postgres.QueryAsync($"CREATE DATABASE {_name}");
        _tenants = ["north"];
        await using var replica = new Replica("node", _store, election => election.AddTenantMigrations(
            ListAsync,
            (_, key) => new ShopContext(ShopHost.AllowManyProviders(new DbContextOptionsBuilder()).UseNpgsql(
                $"{postgres.ConnectionString};Database={_name};Search Path={key}",
                npgsql => npgsql.MigrationsHistoryTable("history", "public")).Options)));
        await replica.StartAsync().WaitAsync(Limit);
        _tenants = ["north", "south"];

        var error = await Assert.ThrowsAsync<InvalidOperationException>(
            () => replica.Node.EnsureMigratedAsync("south"));

        Assert.Contains("needs a separate history table", error.Message, StringComparison.Ordinal);
        await replica.Node.EnsureMigratedAsync("north");
    }

    [Fact]
    public async Task The_application_can_read_a_type_that_a_tenants_migration_has_created()
    {
        _tenants = [_name];
        var address = $"{postgres.ConnectionString};Database={_name}";
        await using var replica = new Replica("node", _store, election => election.AddTenantMigrations(
            ListAsync,
            (_, _) => new MoodContext(
                ShopHost.AllowManyProviders(new DbContextOptionsBuilder()).UseNpgsql(address).Options)));

        await replica.StartAsync().WaitAsync(Limit);

        await using var connection = new NpgsqlConnection(address);
        await connection.OpenAsync();
        await using var read = new NpgsqlCommand("SELECT 'calm'::mood", connection);
        Assert.Equal("calm", await read.ExecuteScalarAsync());
    }

    private Replica Create(Tool tool, Func<string, string> locate, string node = "first")
    {
        Directory.CreateDirectory(_files.Path);
        File.WriteAllText(Path.Combine(_files.Path, "1_orders.sql"), CreateOrders);
        return new(node, _store, election =>
        {
            if (tool == Tool.SqlFiles)
                election.AddTenantSqlMigrations(_files.Path, ListAsync, (_, key) => ConnectionStringOf(key));
            else
                election.AddTenantMigrations(ListAsync, (_, key) => CreateContext(tool, ConnectionStringOf(key)));
        });

        string ConnectionStringOf(string key) => $"{postgres.ConnectionString};{locate(key)}";
    }

    private static TenantContext CreateContext(Tool tool, string connectionString)
    {
        var options = ShopHost.AllowManyProviders(new DbContextOptionsBuilder());
        return new(options.UseNpgsql(connectionString, npgsql =>
        {
            // With this setting, EF Core creates a data source for each connection string.
            if (tool == Tool.ContextWithDataSource)
                npgsql.ConfigureDataSource(source => source.EnableDynamicJson());
        }).Options);
    }

    private Task<IEnumerable<string>> ListAsync(IServiceProvider services, CancellationToken token) =>
        Task.FromResult<IEnumerable<string>>(_tenants);

    private sealed class TenantContext(DbContextOptions options) : DbContext(options);

    private sealed class SchemaSelector(string schema) : DbConnectionInterceptor
    {
        public override async Task ConnectionOpenedAsync(
            DbConnection connection, ConnectionEndEventData eventData, CancellationToken cancellationToken = default)
        {
            await using var select = new NpgsqlCommand($"SET search_path = {schema}", (NpgsqlConnection)connection);
            await select.ExecuteNonQueryAsync(cancellationToken);
        }
    }

    private sealed class MeetingContext(DbContextOptions options) : DbContext(options);

    [DbContext(typeof(MeetingContext))]
    [Migration("20270101000000_Meet")]
    private sealed class Meet : Migration
    {
        protected override void Up(MigrationBuilder migrationBuilder) => migrationBuilder.Sql(MeetOtherTenant);
    }

    private sealed class MoodContext(DbContextOptions options) : DbContext(options);

    [DbContext(typeof(MoodContext))]
    [Migration("20270101000000_Mood")]
    private sealed class AddMood : Migration
    {
        protected override void Up(MigrationBuilder migrationBuilder) =>
            migrationBuilder.Sql("CREATE TYPE mood AS ENUM ('calm')");
    }

    [DbContext(typeof(TenantContext))]
    [Migration("20270101000000_Orders")]
    private sealed class AddOrders : Migration
    {
        protected override void Up(MigrationBuilder migrationBuilder) => migrationBuilder.Sql(CreateOrders);
    }
}
