using System.Data.Common;
using AspireElection.Conformance;
using AspireElection.Stores.Sql;
using AspireElection.Tests.Faults.Harness;
using AspireElection.Tests.Servers;
using MySqlConnector;
using Npgsql;

namespace AspireElection.Tests.Sql;

/// <summary>
/// A planned switchover: the old primary becomes read-only and keeps its sessions, and the database's address leads to
/// the new one. The application's pool is full of those sessions.
/// </summary>
public sealed class SwitchoverTests : StoreTestBase
{
    private const int PooledSessions = 30;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_leader_on_MariaDB_renews_on_the_new_primary_after_one_failed_write(bool usesDataSource)
    {
        MariaDbServer old = DisposeAfterTest(new MariaDbServer()), promoted = DisposeAfterTest(new MariaDbServer());
        await Task.WhenAll(StartAsync(old), StartAsync(promoted));
        var address = DisposeAfterTest(new TcpProxy(old.Port));
        var settings = $"{old.ConnectionString};Port={address.Port};User ID=shop;Password=s3cret";
        var source = DisposeAfterTest(new MySqlDataSource(settings));
        var term = await LeadAsync(() => new MySqlConnection($"{settings};Pooling=false"));
        var store =
            await OpenAsync(term, usesDataSource ? source.CreateConnection : () => new MySqlConnection(settings));

        await old.QueryAsync("SET GLOBAL read_only = 1");
        var dialect = Dialect.Of(SqlDialect.MySql);
        await promoted.QueryAsync(dialect.CreateRecordsTable(dialect.Name(null, "election_records")));
        await promoted.QueryAsync((string)(await old.QueryAsync(
            "SELECT CONCAT('INSERT INTO election_records VALUES (', QUOTE(record_key), ',', QUOTE(version), ',', " +
            "QUOTE(content), ')') FROM election_records"))!);
        address.RedirectNewConnections(promoted.Port);

        await AssertRecoversAsync(store, term);

        static async Task StartAsync(MariaDbServer server)
        {
            await server.StartAsync();
            await server.QueryAsync("CREATE USER shop IDENTIFIED BY 's3cret'; GRANT ALL ON election.* TO shop");
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_leader_on_PostgreSQL_renews_on_the_new_primary_after_one_failed_write(bool usesDataSource)
    {
        var old = DisposeAfterTest(new PostgresServer());
        await old.StartAsync();
        var address = DisposeAfterTest(new TcpProxy(old.Port));
        var settings = $"{old.ConnectionString};Port={address.Port}";
        var source = DisposeAfterTest(NpgsqlDataSource.Create(settings));
        var term = await LeadAsync(() => new NpgsqlConnection($"{settings};Pooling=false"));
        var promoted = DisposeAfterTest(await PostgresServer.StandbyOfAsync(old));
        var store =
            await OpenAsync(term, usesDataSource ? source.CreateConnection : () => new NpgsqlConnection(settings));

        await promoted.QueryAsync("SELECT pg_promote()");
        await old.QueryAsync("ALTER SYSTEM SET default_transaction_read_only = on");
        await old.QueryAsync("SELECT pg_reload_conf()");
        address.RedirectNewConnections(promoted.Port);

        await AssertRecoversAsync(store, term);
    }

    [Fact]
    public async Task The_PostgreSQL_store_sends_heartbeats_to_the_new_primary()
    {
        var old = DisposeAfterTest(new PostgresServer());
        await old.StartAsync();
        var promoted = DisposeAfterTest(await PostgresServer.StandbyOfAsync(old));
        await promoted.QueryAsync("SELECT pg_promote()");
        var address = DisposeAfterTest(new TcpProxy(old.Port));
        var source = DisposeAfterTest(NpgsqlDataSource.Create($"{old.ConnectionString};Port={address.Port}"));
        var store = DisposeAfterTest(new AspireElection.Stores.Postgres.PostgresStore(source));
        await HeartbeatAsync();

        await old.QueryAsync("ALTER SYSTEM SET default_transaction_read_only = on");
        await old.QueryAsync("SELECT pg_reload_conf()");
        address.RedirectNewConnections(promoted.Port);

        await Until(async () => await Record.ExceptionAsync(HeartbeatAsync) is not null, "a heartbeat is refused");
        await Until(
            async () => await Record.ExceptionAsync(HeartbeatAsync) is null, "the new primary accepts a heartbeat");

        async Task HeartbeatAsync() => await store.HeartbeatAsync(
            new Member(Election, new("node-1", "x"), Role.Follower, 0, null, 0), TestCancellation);
    }

    private async Task<Term> LeadAsync(Func<DbConnection> createConnection) =>
        (await Acquire(DisposeAfterTest(SqlStore.Create(createConnection)), CreateCandidacy("node-1"))).Term;

    private async Task<IElectionStore> OpenAsync(Term term, Func<DbConnection> createConnection)
    {
        var connections = Enumerable.Range(0, PooledSessions).Select(_ => createConnection()).ToList();
        foreach (var connection in connections)
            await connection.OpenAsync();
        connections.ForEach(connection => connection.Dispose());
        var store = DisposeAfterTest(SqlStore.Create(createConnection));
        Assert.Equal(RenewAnswer.Renewed, await store.RenewAsync(term, LongLease, default));
        return store;
    }

    private async Task AssertRecoversAsync(IElectionStore store, Term term)
    {
        await Until(async () => await TryRenewAsync(store, term) is null, "the old primary refuses a renewal");
        Assert.Equal(RenewAnswer.Renewed, await store.RenewAsync(term, LongLease, default));
    }
}
