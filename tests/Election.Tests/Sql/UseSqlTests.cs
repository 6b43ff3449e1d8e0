using System.Data;
using System.Data.Common;
using AspireElection.Hosting;
using AspireElection.Stores.Sql;
using Microsoft.Data.SqlClient;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using MySqlConnector;
using Npgsql;
using NSubstitute;

namespace AspireElection.Tests.Sql;

public sealed class UseSqlTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("aspire-election-sqlite-");

    private string ConnectionString => $"Data Source={Path.Combine(_folder.FullName, "election.db")}";

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task Each_overload_elects_and_elections_on_the_same_database_share_a_store()
    {
        await using var source = SqliteFactory.Instance.CreateDataSource(ConnectionString);
        using var host = Build(builder =>
        {
            builder.Services.AddSingleton(source);
            builder.AddElection("function").UseSql(_ => new SqliteConnection(ConnectionString));
            builder.AddElection("source").UseSql(source);
            builder.AddElection("registered").UseSql();
            builder.AddElection("separate").UseSql(source, options => options.Table = "other");
        });

        await host.StartAsync();
        var nodes = host.Services.GetRequiredService<Elections>().Candidates;
        await Wait.UntilAsync(() => nodes.All(node => node.IsLeader), "every election has a leader");
        await host.StopAsync();

        Assert.Equal(2, nodes.Select(node => node.Store).Distinct().Count());
        Assert.All(nodes, node => Assert.Equal("sql", node.Store.Kind));
    }

    [Fact]
    public async Task Disposing_a_running_host_releases_the_leases_of_all_elections_on_a_shared_store()
    {
        string[] elections = ["first", "second"];
        var host = Build(builder => Array.ForEach(
            elections, name => builder.AddElection(name).UseSql(_ => new SqliteConnection(ConnectionString))));
        await host.StartAsync();
        await Wait.UntilAsync(() => elections.All(name => host.GetElection(name).IsLeader), "both have a leader");

        await ((IAsyncDisposable)host).DisposeAsync();

        await using var store = SqlStore.Create(() => new SqliteConnection(ConnectionString));
        foreach (var name in elections)
            Assert.True((await store.ObserveAsync(name, default).FirstAsync()).Released, name);
    }

    [Fact]
    public async Task Disposing_the_store_waits_for_an_abandoned_statement_so_that_the_file_can_be_deleted()
    {
        using ManualResetEventSlim isOpen = new(), mayContinue = new();
        var isClosed = false;
        var store = SqlStore.Create(() =>
        {
            var connection = new SqliteConnection(ConnectionString);
            connection.StateChange += (_, change) =>
            {
                if (change.CurrentState == ConnectionState.Open)
                {
                    isOpen.Set();
                    mayContinue.Wait(TimeSpan.FromMinutes(1));
                }

                Volatile.Write(ref isClosed, change.CurrentState == ConnectionState.Closed);
            };
            return connection;
        });
        using var abandon = new CancellationTokenSource();
        var read = store.ReadAsync("shop", string.Empty, abandon.Token).AsTask();
        await Wait.UntilAsync(() => isOpen.IsSet, "the connection is open");
        await abandon.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => read);

        var disposal = store.DisposeAsync().AsTask();
        var hasWaited = !disposal.IsCompleted;
        mayContinue.Set();
        await disposal;

        Assert.True(hasWaited);
        await Wait.UntilAsync(() => Volatile.Read(ref isClosed), "the connection is closed");
    }

    [Fact]
    public void The_dialect_is_recognized_from_each_drivers_connection()
    {
        DbConnection[] connections =
            [new SqlConnection(), new MySqlConnection(), new SqliteConnection(), new NpgsqlConnection()];
        Assert.Equal(Enum.GetValues<SqlDialect>(), connections.Select(c => Dialect.Of(c, null, "options").Kind));
    }

    [Fact]
    public void An_unknown_connection_type_is_refused_unless_the_dialect_is_set()
    {
        Assert.Contains("set SqlStoreOptions.Dialect", GetError(CreateWrapper), StringComparison.Ordinal);
        Assert.NotNull(SqlStore.Create(() => CreateWrapper(null), new() { Dialect = SqlDialect.MySql }));

        static DbConnection CreateWrapper(IServiceProvider? services)
        {
            var wrapper = Substitute.For<DbConnection>();
            wrapper.ConnectionString.Returns("Server=db");
            return wrapper;
        }
    }

    [Theory]
    [InlineData("mysql://user:s3cret@db/shop")]
    [InlineData("Server=db;Password=a;s3cret=b")]
    [InlineData("Server=db;Password=a;s3cret")]
    public void A_malformed_connection_string_fails_startup_without_showing_the_password(string connectionString)
    {
        Func<IServiceProvider, DbConnection>[] drivers =
        [
            _ => new SqlConnection(connectionString),
            _ => new MySqlConnection(connectionString),
            _ => new NpgsqlConnection(connectionString),
            _ => new SqliteConnection(connectionString),
        ];
        Assert.All(drivers.Select(driver => GetError(driver)), error =>
        {
            Assert.Contains("rejected the connection string", error, StringComparison.Ordinal);
            Assert.DoesNotContain("s3cret", error, StringComparison.Ordinal);
        });
    }

    [Fact]
    public void Connections_that_cannot_work_fail_startup_with_the_reason()
    {
        using var shared = new SqliteConnection(ConnectionString);
        Assert.Contains("a new connection on each call", GetError(_ => shared), StringComparison.Ordinal);
        Assert.Contains("is empty", GetError(_ => new MySqlConnection(null)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Data Source=:memory:")]
    [InlineData("Data Source=shop;Mode=Memory;Cache=Shared")]
    [InlineData("Filename=file::memory:?cache=shared")]
    [InlineData("DataSource=file:shop?mode=memory")]
    [InlineData("Cache=Shared")]
    [InlineData("Data Source=shop; Mode = Memory")]
    [InlineData("Data Source=shop.db;Vfs=memdb")]
    [InlineData("Data Source=file:/shop?vfs=memdb")]
    [InlineData("Data Source=file:/shop?cache=shared&vfs=mem%64b")]
    [InlineData("Data Source=file:")]
    [InlineData("Data Source=file:?cache=shared")]
    [InlineData("Data Source=file://localhost")]
    [InlineData("Data Source=file:%3Amemory%3A")]
    public void An_in_memory_SQLite_database_is_refused(string connectionString) =>
        Assert.Contains("in memory", GetError(_ => new SqliteConnection(connectionString)), StringComparison.Ordinal);

    [Theory]
    [InlineData("Data Source=memdb")]
    [InlineData("Data Source=vfs=memdb.db")]
    [InlineData("Data Source=shop.db;Vfs=unix-dotfile")]
    [InlineData("Data Source=file:shop.db?mode=rwc")]
    [InlineData("Data Source=file:///var/lib/shop.db")]
    [InlineData("Data Source=file://localhost/var/lib/shop.db")]
    public void A_SQLite_file_is_accepted_in_any_spelling(string connectionString)
    {
        using var host =
            Build(builder => builder.AddElection("shop").UseSql(_ => new SqliteConnection(connectionString)));

        Assert.Equal("sql", host.GetElection("shop").Store.Kind);
    }

    [Theory]
    [InlineData("Server=db;Database=shop Password=s3cret")]
    [InlineData("Server=user:s3cret@db")]
    public void A_password_that_ended_up_in_another_setting_is_refused_without_showing_it(string connectionString) =>
        Assert.DoesNotContain("s3cret", GetError(_ => new MySqlConnection(connectionString)), StringComparison.Ordinal);

    [Fact]
    public void All_invalid_options_are_reported_together()
    {
        var error = GetError(
            _ => new SqliteConnection(ConnectionString),
            options => (options.Schema, options.Table, options.PollPeriod) = ("a'b", "dbo.records", TimeSpan.Zero));

        Assert.All(
            ["Schema is 'a'b'", "Table is 'dbo.records'", "PollPeriod is 0 ms"],
            problem => Assert.Contains($"Election 'shop': SqlStoreOptions.{problem}", error, StringComparison.Ordinal));
    }

    private static IHost Build(Action<HostApplicationBuilder> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        configure(builder);
        return builder.Build();
    }

    private static string GetError(
        Func<IServiceProvider, DbConnection> createConnection, Action<SqlStoreOptions>? configure = null)
    {
        using var host = Build(builder => builder.AddElection("shop").UseSql(createConnection, configure));
        return Assert.Throws<OptionsValidationException>(host.Start).ToString();
    }
}
