using System.Collections.Concurrent;
using System.Data.Common;
using System.Diagnostics;
using System.Text.RegularExpressions;
using AspireElection.Hosting;
using AspireElection.Migrations;
using AspireElection.Stores.InProcess;
using AspireElection.Tests.Diagnostics;
using AspireElection.Tests.EntityFrameworkCore;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Servers;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace AspireElection.Tests.Migrations;

/// <summary>The settings under which a context migrates on PostgreSQL.</summary>
public sealed class PostgresMigrationTests(PostgresServer postgres) : IClassFixture<PostgresServer>, IAsyncLifetime
{
    private const string RecordTimeout = "INSERT INTO seen SELECT current_setting('lock_timeout')";

    private readonly InProcessStore _store = new();
    private readonly TimeoutRecorder _commands = new();
    private readonly string _database = $"shop_{Guid.NewGuid():N}";

    private string ConnectionString => $"{postgres.ConnectionString};Database={_database}";

    public async ValueTask InitializeAsync()
    {
        await postgres.QueryAsync($"CREATE DATABASE {_database}");
        await postgres.QueryAsync("CREATE TABLE seen (lock_timeout text)", _database);
    }

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    [Theory]
    [InlineData(true, "", "2s", 3600)]
    [InlineData(false, "", "30s", 3600)]
    [InlineData(true, "Command Timeout=30", "0", 30)]
    [InlineData(true, "Options=-c lock_timeout=7s", "7s", 3600)]
    [InlineData(true, "Options=-c lock_timeout=10min", "30s", 3600)]
    [InlineData(true, "Options=-c lock_timeout=0", "30s", 3600)]
    public async Task A_statement_may_take_an_hour_with_bounded_lock_waits_unless_the_application_sets_a_timeout(
        bool isTransactional, string setting, string lockTimeout, int commandTimeout)
    {
        await using var source = NpgsqlDataSource.Create($"{ConnectionString};{setting}");
        await using var replica = isTransactional ? Create<Atomic>(source) : Create<NotAtomic>(source);

        await replica.WaitForAsync();

        Assert.Equal(lockTimeout, await postgres.QueryAsync("SELECT * FROM seen", _database));
        Assert.Equal(commandTimeout, _commands.Timeout);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task No_setting_stays_on_a_pooled_connection(bool isBehindPooler)
    {
        await using var pooler = isBehindPooler ? await PgBouncer.StartAsync(postgres, "transaction") : null;
        await using var source = NpgsqlDataSource.Create(
            $"{pooler?.ConnectionString ?? ConnectionString};Database={_database};NoResetOnClose=true;MaxPoolSize=1");
        await using var replica = Create<NotAtomic>(source);

        await replica.WaitForAsync();

        await using var changed = source.CreateCommand(
            "SELECT count(*) FROM pg_settings WHERE source = 'session' AND name ~ 'timeout|tcp|interval'");
        Assert.Equal(0L, await changed.ExecuteScalarAsync());
    }

    [Theory]
    [InlineData("", "AddMigrations sets 2 s")]
    [InlineData("Options=-c lock_timeout=100", "raise the lock_timeout of the role or the connection")]
    [InlineData("Options=-c statement_timeout=1s", "SET LOCAL statement_timeout = 0")]
    [InlineData("Command Timeout=3", "The command timeout is 3 s")]
    public async Task A_blocked_migration_names_its_timeout_and_is_retried(string setting, string error)
    {
        await using var source = NpgsqlDataSource.Create($"{ConnectionString};{setting}");
        await using var backup = await source.OpenConnectionAsync();
        await using var locking = await backup.BeginTransactionAsync();
        await using var lockTable = new NpgsqlCommand("LOCK seen", backup);
        await lockTable.ExecuteNonQueryAsync();
        await using var replica = Create<Atomic>(source);

        var migrated = replica.WaitForAsync();
        await replica.UntilLoggedAsync(error);
        await locking.CommitAsync();

        await migrated;
    }

    [Fact]
    public async Task A_setting_that_the_server_refuses_is_skipped_and_the_others_end_with_the_transaction()
    {
        await using var source = NpgsqlDataSource.Create(postgres.ConnectionString);
        await using var context = new DbContext(ShopHost.AllowManyProviders(new()).UseNpgsql(source).Options);
        await context.Database.OpenConnectionAsync();
        // In milliseconds, three such lease durations are out of the server's range.
        await using var transactions = new PostgresMigrationTransactions(context, TimeSpan.FromDays(10), null);

        await context.Database.BeginTransactionAsync();
        Assert.Equal("0", await ShowAsync(context, "tcp_user_timeout"));
        Assert.Equal("1s", await ShowAsync(context, "client_connection_check_interval"));
        await context.Database.CommitTransactionAsync();

        Assert.Equal("0", await ShowAsync(context, "client_connection_check_interval"));
    }

    [Fact]
    public async Task A_migration_can_lift_the_statement_timeout()
    {
        await using var source = NpgsqlDataSource.Create($"{ConnectionString};Options=-c statement_timeout=1s");
        await using var replica = Create<Slow>(source);

        await replica.WaitForAsync();
    }

    [Fact]
    public async Task The_trace_has_the_statements_of_the_migration_and_no_bookkeeping()
    {
        ConcurrentQueue<Activity> spans = [];
        using var listener = Spans.Listen(spans.Enqueue, "AspireElection", "Npgsql");
        await using var source = NpgsqlDataSource.Create(ConnectionString);
        await using var replica = Create<NotAtomic>(source);

        await replica.WaitForAsync();

        var statements = spans.Where(span => span.Recorded && span.Parent?.DisplayName == "migrate NotAtomic")
            .Select(span => span.GetTagItem("db.query.text")).ToList();
        Assert.Contains(RecordTimeout, string.Join('\n', statements), StringComparison.Ordinal);
        // The provider's own statements create its history table.
        statements.RemoveAll(text => Regex.IsMatch($"{text}", @"^(DO \$EFHistory|SELECT pg_catalog.to_regclass)"));
        Assert.DoesNotMatch("SAVEPOINT|SET |pg_", string.Join('\n', statements));
    }

    private static Task<string> ShowAsync(DbContext context, string setting) =>
        context.Database.SqlQuery<string>($"SELECT current_setting({setting}) AS \"Value\"").SingleAsync();

    private Replica Create<TContext>(NpgsqlDataSource source)
        where TContext : DbContext => new("node", _store, election => election.AddMigrations<TContext>().Services
            .AddDbContext<TContext>(
                options => ShopHost.AllowManyProviders(options).UseNpgsql(source).AddInterceptors(_commands)));

    private sealed class TimeoutRecorder : DbCommandInterceptor
    {
        public int? Timeout { get; private set; }

        public override DbCommand CommandInitialized(CommandEndEventData eventData, DbCommand result)
        {
            if (result.CommandText.Contains(RecordTimeout, StringComparison.Ordinal))
                Timeout = result.CommandTimeout;

            return result;
        }
    }

    internal sealed class Atomic(DbContextOptions options) : DbContext(options);

    internal sealed class NotAtomic(DbContextOptions options) : DbContext(options);

    internal sealed class Slow(DbContextOptions options) : DbContext(options);

    [DbContext(typeof(Slow)), Migration("20260101000000_Sleep")]
    internal sealed class Sleep : Migration
    {
        protected override void Up(MigrationBuilder migrationBuilder)
        {
            migrationBuilder.Sql("SET LOCAL statement_timeout = 0");
            migrationBuilder.Sql("SELECT pg_sleep(1.1)");
        }
    }

    [DbContext(typeof(Atomic)), Migration("20260101000000_Record")]
    internal sealed class InTransaction : Migration
    {
        protected override void Up(MigrationBuilder migrationBuilder) => migrationBuilder.Sql(RecordTimeout);
    }

    [DbContext(typeof(NotAtomic)), Migration("20260101000000_Record")]
    internal sealed class OutsideTransaction : Migration
    {
        protected override void Up(MigrationBuilder migrationBuilder) =>
            migrationBuilder.Sql(RecordTimeout, suppressTransaction: true);
    }
}
