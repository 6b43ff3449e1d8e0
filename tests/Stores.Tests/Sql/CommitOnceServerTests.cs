using System.Data.Common;
using AspireElection.Fencing;
using AspireElection.Jobs;
using AspireElection.Testing;
using AspireElection.Tests.Servers;
using MySqlConnector;
using Npgsql;

namespace AspireElection.Tests.Sql;

/// <summary>The cost, the idle timeout and the permissions of a transaction that commits once.</summary>
public sealed class CommitOnceServerTests
{
    private TestLeadership _leader = new();

    [Theory]
    [InlineData("postgres")]
    [InlineData("mariadb")]
    public async Task It_adds_few_round_trips_also_when_it_prunes_and_in_a_new_term(string kind)
    {
        await using var server = await StartAsync(kind);
        await using var proxy = new CountingProxy(server.Port);
        await using var source = Open(server, $"Port={proxy.Port}");
        await using var connection = await source.OpenConnectionAsync();
        await CommitAsync(day: 0);

        var plain = await CountAsync(async () =>
        {
            await using var transaction = await connection.BeginTransactionAsync();
            await WorkAsync(transaction);
            await transaction.CommitAsync();
        });
        var fenced = await CountAsync(async () =>
        {
            await using var transaction = await SqlFencedTransaction.BeginAsync(connection, _leader.Leadership.Term);
            await WorkAsync(transaction.Transaction);
            await transaction.CommitAsync();
        });
        var once = await CountAsync(() => CommitAsync(day: 1));
        await ExecuteAsync(source, "UPDATE election_commits SET committed_at = 1");
        var pruning = await CountAsync(() => CommitAsync(day: 2));
        _leader = new TestLeadership(token: 2);
        var inNewTerm = await CountAsync(() => CommitAsync(day: 3));

        TestContext.Current.TestOutputHelper?.WriteLine($"{kind}: {plain} plain, {fenced} fenced, {once} once");
        var expected = kind == "postgres" ? plain + 2 : fenced + 1;
        Assert.Equal([expected, expected, expected], [once, pruning, inNewTerm]);
        await Assert.ThrowsAsync<InvalidOperationException>(() => CommitAsync(day: 1));

        Task CommitAsync(int day) => connection.CommitOnceAsync(Run(day), (each, _) => WorkAsync(each.Transaction));

        async Task WorkAsync(DbTransaction transaction)
        {
            await using var command = connection.CreateCommand();
            command.Transaction = transaction;
            command.CommandText = "SELECT 1";
            await command.ExecuteScalarAsync();
        }

        async Task<int> CountAsync(Func<Task> transact)
        {
            var before = proxy.RoundTrips;
            await transact();
            return proxy.RoundTrips - before;
        }
    }

    [Theory]
    [InlineData("postgres")]
    [InlineData("mariadb")]
    public async Task A_pause_beyond_the_idle_timeout_fails_with_the_name_of_the_option(string kind)
    {
        await using var server = await StartAsync(kind);
        await using var source = Open(server, "");
        var options = new CommitOnceOptions { Fence = new() { IdleTimeout = TimeSpan.FromSeconds(1) } };

        var error = await Assert.ThrowsAnyAsync<DbException>(() =>
            source.CommitOnceAsync(Run(0), options, async (transaction, token) =>
            {
                // Another transaction of the same term gets the fence when the server has ended this one.
                await using (await SqlFencedTransaction.BeginAsync(source, _leader.Leadership.Term, token))
                await using (var command = transaction.CreateCommand("SELECT 1"))
                    await command.ExecuteScalarAsync(token);
            }));

        Assert.Contains("idle for 1 s", error.Message, StringComparison.Ordinal);
        Assert.Contains("SqlFenceOptions.IdleTimeout", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task On_MariaDB_a_successor_waits_for_the_idle_timeout_although_its_other_timeouts_are_shorter()
    {
        await using var server = await StartAsync("mariadb");
        await using var source = Open(server, "Default Command Timeout=2");
        await using (var setup = Open(server, ""))
            await ExecuteAsync(setup, "SET GLOBAL innodb_lock_wait_timeout = 3");
        var options = new CommitOnceOptions { Fence = new() { IdleTimeout = TimeSpan.FromSeconds(5) } };
        await using var other = Open(server, "");
        await other.CommitOnceAsync(Run(0), (_, _) => Task.CompletedTask);
        await using var frozen = await SqlFencedTransaction.BeginAsync(other, _leader.Leadership.Term, options.Fence);
        _leader = new TestLeadership(token: 2);

        Assert.True(await source.CommitOnceAsync(Run(1), options, (_, _) => Task.CompletedTask));
    }

    [Fact]
    public async Task On_PostgreSQL_a_successor_ends_a_frozen_transaction_that_is_creating_the_fence_table()
    {
        await using var server = await StartAsync("postgres");
        await using var source = Open(server, "");
        await using var connection = await source.OpenConnectionAsync();
        var frozen = await connection.BeginTransactionAsync();
        await frozen.FenceAsync(_leader.Leadership.Term);
        _leader = new TestLeadership(token: 2);
        var options = new CommitOnceOptions { Fence = new() { IdleTimeout = TimeSpan.FromSeconds(2) } };

        Assert.True(await source.CommitOnceAsync(Run(0), options, (_, _) => Task.CompletedTask));
        await Assert.ThrowsAnyAsync<DbException>(() => frozen.CommitAsync());
    }

    [Fact]
    public async Task On_PostgreSQL_a_successor_ends_a_frozen_transaction_long_before_its_idle_timeout()
    {
        await using var server = await StartAsync("postgres");
        await using var source = Open(server, "");
        await source.CommitOnceAsync(Run(0), (_, _) => Task.CompletedTask);
        var frozen = Run(1);
        _leader = new TestLeadership(token: 2);
        var hasCommitted = false;

        var ended = await Assert.ThrowsAnyAsync<DbException>(() =>
            source.CommitOnceAsync(frozen, async (fenced, token) =>
            {
                await using var limit = fenced.CreateCommand("SHOW idle_in_transaction_session_timeout");
                Assert.Equal("1min", await limit.ExecuteScalarAsync(token));
                hasCommitted = await source.CommitOnceAsync(Run(1), (_, _) => Task.CompletedTask, token);
            }));

        Assert.True(hasCommitted);
        Assert.DoesNotContain("IdleTimeout", ended.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("postgres", "CREATE ROLE app LOGIN PASSWORD 's3cret'")]
    [InlineData("mariadb", "CREATE USER app IDENTIFIED BY 's3cret'")]
    public async Task A_user_that_may_not_create_the_table_gets_a_script_that_works(string kind, string createUser)
    {
        await using var server = await StartAsync(kind);
        await using var admin = Open(server, "");
        await (await SqlFencedTransaction.BeginAsync(admin, _leader.Leadership.Term)).DisposeAsync();
        await ExecuteAsync(admin, $"{createUser}; GRANT SELECT, INSERT, UPDATE ON election_fence TO app");
        await using var app = Open(server, $"{(kind == "postgres" ? "Username" : "User ID")}=app;Password=s3cret");

        var error = await Assert.ThrowsAsync<InvalidOperationException>(
            () => app.CommitOnceAsync(Run(0), (_, _) => Task.CompletedTask));
        await ExecuteAsync(admin, error.Message.Split("has run: ")[1]);
        await ExecuteAsync(admin, "GRANT SELECT, INSERT, UPDATE, DELETE ON election_commits TO app");

        Assert.True(await app.CommitOnceAsync(Run(0), (_, _) => Task.CompletedTask));
    }

    private static async Task<RealServer> StartAsync(string kind)
    {
        RealServer server = kind == "postgres" ? new PostgresServer() : new MariaDbServer();
        await server.StartAsync();
        return server;
    }

    private static DbDataSource Open(RealServer server, string settings) => server is PostgresServer
        ? NpgsqlDataSource.Create($"{server.ConnectionString};{settings}")
        : new MySqlDataSource($"{server.ConnectionString};{settings}");

    private static async Task ExecuteAsync(DbDataSource source, string sql)
    {
        await using var command = source.CreateCommand(sql);
        await command.ExecuteNonQueryAsync();
    }

    private JobContext Run(int day) =>
        new(_leader.Leadership, _leader.Ledger) { ScheduledTime = DateTimeOffset.UnixEpoch.AddDays(day) };
}
