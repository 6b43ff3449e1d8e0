using System.Data.Common;
using AspireElection.Fencing;
using AspireElection.Jobs;
using AspireElection.Testing;
using AspireElection.Tests.Servers;
using MySqlConnector;
using Npgsql;

namespace AspireElection.Tests.Sql;

/// <summary>The cost and the permissions of a transaction that commits once.</summary>
public sealed class CommitOnceServerTests
{
    private readonly TestLeadership _leader = new();

    [Theory]
    [InlineData("postgres")]
    [InlineData("mariadb")]
    public async Task It_adds_one_round_trip_to_a_fenced_transaction_also_when_it_prunes(string kind)
    {
        await using var server = await StartAsync(kind);
        await using var proxy = new CountingProxy(server.Port);
        await using var source = Open(server, $"Port={proxy.Port}");
        await using var connection = await source.OpenConnectionAsync();
        await CommitAsync(day: 0);

        var fenced = await CountAsync(async () =>
        {
            await using var transaction = await SqlFencedTransaction.BeginAsync(connection, _leader.Leadership.Term);
            await transaction.CommitAsync();
        });
        var once = await CountAsync(() => CommitAsync(day: 1));
        await ExecuteAsync(source, "UPDATE election_commits SET committed_at = 1");
        var pruning = await CountAsync(() => CommitAsync(day: 2));

        TestContext.Current.TestOutputHelper?.WriteLine($"{kind}: {fenced} fenced, {once} once, {pruning} pruning");
        Assert.Equal([fenced + 1, fenced + 1], [once, pruning]);
        await Assert.ThrowsAsync<InvalidOperationException>(() => CommitAsync(day: 1));

        Task CommitAsync(int day) => connection.CommitOnceAsync(Run(day), (_, _) => Task.CompletedTask);

        async Task<int> CountAsync(Func<Task> transact)
        {
            var before = proxy.RoundTrips;
            await transact();
            return proxy.RoundTrips - before;
        }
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
