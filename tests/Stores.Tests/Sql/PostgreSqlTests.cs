using System.Data.Common;
using AspireElection.Fencing;
using AspireElection.Stores.Sql;
using AspireElection.Tests.Faults.Harness;
using AspireElection.Tests.Servers;
using Npgsql;

namespace AspireElection.Tests.Sql;

/// <summary>The SQL store on PostgreSQL. These tests bypass the pooler, which knows only one user.</summary>
[Collection<SqlOnPostgres>]
public sealed class PostgreSqlTests(PooledPostgresDatabase database) : SqlTestBase(database)
{
    private const int PoolSize = 8;

    private string Direct => $"Port={database.Server.Port}";

    [Theory]
    [InlineData("Password=s3cret", "password authentication failed", "check the user, the password")]
    [InlineData("Database=missing", "\"missing\" does not exist", "create the database")]
    public async Task A_wrong_connection_string_is_reported_with_the_servers_message_and_a_remedy(
        string setting, string found, string remedy)
    {
        var message = await GetErrorAsync(Open($"{Direct};{setting}"));
        Assert.Contains(found, message, StringComparison.Ordinal);
        Assert.Contains(remedy, message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_user_that_cannot_create_the_table_gets_a_script_after_which_the_election_works()
    {
        await Database.QueryAsync($"CREATE ROLE {Table} LOGIN PASSWORD 's3cret'; CREATE SCHEMA {Table}");
        await Database.QueryAsync($"GRANT USAGE ON SCHEMA {Table} TO {Table}");
        var store = Open($"{Direct};Username={Table};Password=s3cret", schema: Table);

        await Database.QueryAsync((await GetErrorAsync(store)).Split("run: ")[1]);
        await Database.QueryAsync($"GRANT SELECT, INSERT, UPDATE ON {Table}.{Table} TO {Table}");

        await Acquire(store, CreateCandidacy("node-1"));
    }

    [Theory]
    [InlineData("New_{0}", "new_{0}")]
    [InlineData("'\"$user\",\"New-{0}\",other'", "\"New-{0}\"")]
    public async Task A_missing_schema_on_the_search_path_is_created(string searchPath, string schema)
    {
        await Acquire(Open($"{Direct};Search Path={Named(searchPath)}"), CreateCandidacy("node-1"));

        Assert.Equal(1, await Database.CountAsync($"{Named(schema)}.{Table}"));

        string Named(string pattern) => pattern.Replace("{0}", Table, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Statements_that_outlast_their_timeout_occupy_at_most_half_of_the_pool()
    {
        var target = SqlTarget.Inspect(() => Database.CreateConnection($"{Direct};Maximum Pool Size=6"), null);
        var table = target.Dialect.Name(null, Table);
        var errors = new SqlErrors(target, table);
        await using var runner = new StatementRunner(target, new(target.Dialect, table, errors, null), errors);
        var unblocked = new TaskCompletionSource<bool>();
        for (var abandoned = 0; abandoned < 3; abandoned++)
        {
            using var timeout = new CancellationTokenSource();
            await Assert.ThrowsAsync<StoreUnavailableException>(() => runner.RunAsync(
                (_, _) =>
                {
                    timeout.Cancel();
                    return unblocked.Task;
                },
                timeout.Token));
        }

        using var shortTimeout = new CancellationTokenSource(TimeSpan.FromMilliseconds(500));
        await Assert.ThrowsAsync<StoreUnavailableException>(() => RunAsync(shortTimeout.Token));
        unblocked.SetResult(true);
        Assert.True(await RunAsync(TestCancellation));

        Task<bool> RunAsync(CancellationToken limit) => runner.RunAsync((_, _) => Task.FromResult(true), limit);
    }

    [Fact]
    public async Task Session_checks_that_get_no_response_occupy_at_most_half_of_the_pool()
    {
        var proxy = DisposeAfterTest(new TcpProxy(database.Server.Port));
        var adapter = await BlockSessionChecksAsync(proxy);

        await TimeOutAsync(adapter, statements: PoolSize / 2);

        // An idle connection opens without a round trip, whereas a new one cannot open at all.
        await OpenConnectionsAsync(proxy, PoolSize / 2);
    }

    [Fact]
    public async Task A_statement_stops_waiting_for_a_connection_when_the_session_checks_have_failed()
    {
        var proxy = DisposeAfterTest(new TcpProxy(database.Server.Port));
        var adapter = await BlockSessionChecksAsync(proxy);
        var waiting = adapter.GetTimeAsync(CancellationToken.None).AsTask();
        await TimeOutAsync(adapter, statements: 2);

        proxy.Cut();
        proxy.Heal();

        // The statement fails if the pool lends it a connection that was cut.
        await Wait.UntilAsync(() => waiting.IsCompleted, "the statement has ended");
    }

    [Fact]
    public async Task A_standby_is_refused_with_the_reason()
    {
        var primary = DisposeAfterTest(new PostgresServer());
        await primary.StartAsync();
        var standby = DisposeAfterTest(await PostgresServer.StandbyOfAsync(primary));

        var message = await GetErrorAsync(Open($"Port={standby.Port};Password={standby.Password}"), standby.Password);

        Assert.Contains("connect to the primary", message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task SQL_and_PostgreSQL_fenced_transactions_share_one_fence()
    {
        var source = DisposeAfterTest(NpgsqlDataSource.Create(Database.ConnectionString));
        var (old, next) = (new Term(Election, new("node-1", "x"), 5), new Term(Election, new("node-2", "x"), 6));

        await using (var fenced = await SqlFencedTransaction.BeginAsync(source, old))
            await fenced.CommitAsync();
        await using (var fenced = await PostgresFencedTransaction.BeginAsync(source, next, LongLease))
            await fenced.CommitAsync();

        await Assert.ThrowsAsync<StaleTermException>(() => SqlFencedTransaction.BeginAsync(source, old));
    }

    [Fact]
    public async Task A_store_elects_through_a_data_source_and_does_not_dispose_it()
    {
        var source = DisposeAfterTest(NpgsqlDataSource.Create(Database.ConnectionString));
        await using (var store = SqlStore.Create(source, new() { Table = Table }))
            await Acquire(store, CreateCandidacy("node-1"));

        await using var command = source.CreateCommand($"SELECT record_key FROM {Table}");
        Assert.Equal($"{Election}.lease", await command.ExecuteScalarAsync());
    }

    private static async Task TimeOutAsync(SqlRecordStore adapter, int statements)
    {
        for (var statement = 0; statement < statements; statement++)
        {
            using var timeout = new CancellationTokenSource(TimeSpan.FromMilliseconds(100));
            await Assert.ThrowsAsync<StoreUnavailableException>(() => adapter.GetTimeAsync(timeout.Token).AsTask());
        }
    }

    private string PoolBehind(TcpProxy proxy) => $"{Database.PoolSettings(Table, PoolSize)};Port={proxy.Port}";

    /// <summary>Fills a pool with idle connections, and lets the session checks on half of them hang.</summary>
    private async Task<SqlRecordStore> BlockSessionChecksAsync(TcpProxy proxy)
    {
        foreach (var connection in await OpenConnectionsAsync(proxy, PoolSize))
            await connection.CloseAsync();

        var adapter = OpenAdapter(PoolBehind(proxy));
        proxy.BlackHole();
        await TimeOutAsync(adapter, statements: PoolSize / 2);
        return adapter;
    }

    private async Task<List<DbConnection>> OpenConnectionsAsync(TcpProxy proxy, int count)
    {
        List<DbConnection> connections = [];
        while (connections.Count < count)
        {
            var connection = DisposeAfterTest(Database.CreateConnection(PoolBehind(proxy)));
            await connection.OpenAsync(TestCancellation);
            connections.Add(connection);
        }

        return connections;
    }
}
