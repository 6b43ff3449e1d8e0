using AspireElection.Fencing;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Stores.InProcess;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Servers;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace AspireElection.Tests.Migrations;

/// <summary>Migrates through a connection string that lists a standby first, as it does after a failover.</summary>
public sealed class SeveralHostsMigrationTests : IAsyncLifetime
{
    private static readonly SqlMigration[] s_files =
    [
        new("1.sql", "CREATE TABLE orders (id int)"),
        new("2.sql", "-- aspire-election:no-transaction\nCREATE INDEX CONCURRENTLY ON orders (id)"),
    ];

    private readonly InProcessStore _store = new();
    private readonly PostgresServer _primary = new();
    private PostgresServer _standby = null!;

    private string Hosts => $"127.0.0.1:{_standby.Port},127.0.0.1:{_primary.Port}";

    private string ConnectionString => $"{_primary.ConnectionString};Host={Hosts}";

    public async ValueTask InitializeAsync()
    {
        await _primary.StartAsync();
        await _primary.QueryAsync($"""
            CREATE ROLE reader LOGIN PASSWORD '{_primary.Password}' IN ROLE pg_read_all_data;
            ALTER ROLE reader SET default_transaction_read_only = on
            """);
        _standby = await PostgresServer.StandbyOfAsync(_primary);
    }

    public async ValueTask DisposeAsync()
    {
        await _store.DisposeAsync();
        await _primary.DisposeAsync();
        if (_standby is not null)
            await _standby.DisposeAsync();
    }

    [Theory]
    [InlineData("")]
    [InlineData("?target_session_attrs=read-write")]
    public async Task A_URL_elects_and_migrates_on_the_primary(string query)
    {
        var login = new NpgsqlConnectionStringBuilder(ConnectionString);
        var url = $"postgres://{login.Username}:{login.Password}@{Hosts}/{login.Database}{query}";
        await using var replica = new Replica("migrator", _store, election =>
            election.UsePostgres(options => options.ConnectionString = url).AddSqlMigrations(_ => s_files));

        await replica.WaitForAsync();

        Assert.Equal(2L, await _primary.QueryAsync("SELECT count(*) FROM applied_migrations"));
        Assert.Equal(1L, await _primary.QueryAsync("SELECT count(*) FROM pg_indexes WHERE tablename = 'orders'"));
    }

    [Theory]
    [InlineData("none")]
    [InlineData("standby")]
    [InlineData("primary")]
    [InlineData("frozen primary")]
    public async Task An_observer_with_a_read_only_role_sees_the_migrations_while_a_host_is_down(string stopped)
    {
        await using var migrator = Create("migrator", _primary.ConnectionString);
        await migrator.WaitForAsync();
        await _primary.QueryAsync("SELECT pg_switch_wal()");
        var position = await _primary.QueryAsync("SELECT (pg_current_wal_lsn() - 8192)::text");
        await Wait.UntilAsync(
            async () => await _standby.QueryAsync($"SELECT pg_last_wal_replay_lsn() >= '{position}'") is true,
            "the standby has the migrations");
        if (stopped == "frozen primary")
            _primary.Freeze();
        else if (stopped != "none")
            await (stopped == "standby" ? _standby : _primary).StopAsync();

        // With these settings, the observer cannot succeed by waiting until Npgsql skips the host that is down.
        var settings = $"{ConnectionString};Username=reader;Host Recheck Seconds=0;Timeout=120";
        await using var observer = Create("observer", settings);
        await observer.WaitForAsync();

        Assert.Equal("migrator", (await observer.StateAsync())!.LastNode);
    }

    [Fact]
    public async Task A_former_primary_that_was_made_read_only_is_skipped()
    {
        await MakeFirstHostAReadOnlyPrimaryAsync();
        await using var migrator = Create("migrator", ConnectionString);
        await using var observer = Create("observer", ConnectionString);

        await migrator.WaitForAsync();
        await observer.WaitForAsync();

        Assert.Equal(2L, await _primary.QueryAsync("SELECT count(*) FROM applied_migrations"));
    }

    [Fact]
    public async Task A_fenced_transaction_uses_the_primary_and_then_a_host_that_was_just_promoted()
    {
        await using var source = NpgsqlDataSource.Create($"{ConnectionString};Host Recheck Seconds=600");
        Assert.Equal(_primary.Port, await WriteAsync());
        await _primary.QueryAsync("SELECT pg_switch_wal()");
        await Wait.UntilAsync(
            async () => await _standby.QueryAsync("SELECT to_regclass('election_fence') IS NOT NULL") is true,
            "the standby has the fence");

        await _primary.StopAsync();
        await _standby.QueryAsync("SELECT pg_promote()");
        source.Clear();

        Assert.Equal(_standby.Port, await WriteAsync());

        async Task<int> WriteAsync()
        {
            var term = new Term("shop", new("node", "1"), 1);
            await using var fenced = await PostgresFencedTransaction.BeginAsync(source, term, TimeSpan.FromMinutes(1));
            await fenced.CommitAsync();
            return fenced.Connection.Port;
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_types_of_the_writable_host_are_reloaded(bool hasReadOnlyPrimary)
    {
        if (hasReadOnlyPrimary)
            await MakeFirstHostAReadOnlyPrimaryAsync();

        var builder = new NpgsqlDataSourceBuilder($"{ConnectionString};Maximum Pool Size=1");
        await using var source = builder.MapEnum<DayOfWeek>("weekday").BuildMultiHost();
        await using var command =
            source.WithTargetSession(TargetSessionAttributes.ReadWrite).CreateCommand("SELECT 'monday'::weekday");
        await Assert.ThrowsAsync<PostgresException>(() => command.ExecuteScalarAsync());
        await using var replica = new Replica("migrator", _store, election => election
            .AddSqlMigrations(_ => [new SqlMigration("1.sql", "CREATE TYPE weekday AS ENUM ('monday')")])
            .Services.AddSingleton<NpgsqlDataSource>(source));

        await replica.WaitForAsync();

        Assert.Equal(DayOfWeek.Monday, await command.ExecuteScalarAsync());
    }

    private async Task MakeFirstHostAReadOnlyPrimaryAsync()
    {
        await _standby.QueryAsync("SELECT pg_promote()");
        await _standby.QueryAsync("ALTER SYSTEM SET default_transaction_read_only = on");
        await _standby.RestartAsync(keepData: true);
    }

    private Replica Create(string node, string connectionString) => new(
        node,
        _store,
        election => election.AddSqlMigrations(_ => s_files)
            .Services.AddSingleton(_ => NpgsqlDataSource.Create(connectionString)),
        options => options.Observer = node == "observer");
}
