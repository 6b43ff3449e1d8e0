using System.Transactions;
using AspireElection.Stores.Sql;

namespace AspireElection.Stores.Tests.Sql;

/// <summary>The behavior of the SQL store on every database, beyond the conformance suite.</summary>
public abstract class SqlStoreTests(SqlDatabase database) : SqlTestBase(database)
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Nodes_that_start_together_create_the_table_without_an_error(bool inSeparateSchema)
    {
        var schema = inSeparateSchema ? $"S-{SqlDatabase.NewName()}" : null;
        if (schema is not null && Database.Kind == SqlDialect.MySql)
            await Database.QueryAsync($"CREATE DATABASE `{schema}`");
        var stores = Enumerable.Range(0, 6).Select(_ => Open(schema: schema)).ToList();

        await Task.WhenAll(stores.Select((store, n) => Task.Run(() => store.HeartbeatAsync(
            new Member(Election, new CandidateId($"node-{n}", "x"), Role.Follower, 0, null, 0), default).AsTask())));

        Assert.Equal(6, (await stores[0].ListAsync(Election, default)).Count);
        Assert.Equal(1, await Database.CountAsync(Dialect.Of(Database.Kind).Name(schema, Table).Qualified));
    }

    [Fact]
    public async Task Reading_an_election_does_not_create_the_table()
    {
        Assert.Empty(await Open().ListAsync(Election, default));
        await Assert.ThrowsAnyAsync<System.Data.Common.DbException>(() => Database.CountAsync(Table));
    }

    [Theory]
    [InlineData(TransactionScopeAsyncFlowOption.Enabled)]
    [InlineData(TransactionScopeAsyncFlowOption.Suppress)]
    public async Task A_write_inside_a_TransactionScope_survives_its_rollback(TransactionScopeAsyncFlowOption flow)
    {
        var term = (await Acquire(Open(), CreateCandidacy("node-1"))).Term;
        var store = Open();

        // Without asynchronous flow, a scope must be disposed on the thread that created it.
        await Task.Run(() =>
        {
            using var scope = new TransactionScope(flow);
            Assert.True(store.WriteAsync(term, "key", "value", default).AsTask().Wait(WaitTimeout));
        });

        Assert.Equal("value", (await Open().ReadAsync(Election, "key", default))["key"]);
    }

    [Fact]
    public async Task A_damaged_row_is_reported_by_name_and_left_unchanged()
    {
        await Acquire(Open(), CreateCandidacy("node-1"));
        await Database.QueryAsync($"UPDATE {Table} SET content = 'damaged'");

        var error = await Assert.ThrowsAsync<StoreUnavailableException>(
            () => Acquire(Open(), CreateCandidacy("node-2")));

        Assert.Contains($"'{Election}.lease' is damaged", error.Message, StringComparison.Ordinal);
        Assert.Equal("damaged", await Database.QueryAsync($"SELECT content FROM {Table}"));
    }

    [Fact]
    public async Task A_small_pool_that_the_application_exhausts_is_named_in_the_error()
    {
        var pool = PoolOf(2);
        var adapter = OpenAdapter(pool);
        var version = await adapter.WriteAsync("key", "first", null, default);
        await HoldConnectionsAsync(pool, 2);
        using var timeout = new CancellationTokenSource();

        var write = adapter.WriteAsync("key", "second", version, timeout.Token).AsTask();
        timeout.CancelAfter(TimeSpan.FromSeconds(1));

        var error = await Assert.ThrowsAsync<StoreUnavailableException>(() => write.WaitAsync(WaitTimeout / 2));
        Assert.Contains("exhausted its connection pool", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Leaders_renew_concurrently_while_the_application_exhausts_a_normal_pool()
    {
        var pool = PoolOf(10);
        var store = Open(pool);
        List<Term> terms = [];
        for (var election = 0; election < 20; election++)
            terms.Add((await Acquire(store, CreateCandidacy("node-1", election: $"election-{election}"))).Term);
        await HoldConnectionsAsync(pool, 9);

        var answers = await Task.WhenAll(terms.Select(term => store.RenewAsync(term, LongLease, default).AsTask()));

        Assert.All(answers, answer => Assert.Equal(RenewAnswer.Renewed, answer));
    }

    private string PoolOf(int size)
    {
        Assert.SkipWhen(Database.Kind == SqlDialect.Sqlite, "SQLite has no limited pool.");
        var keyword = Database.Kind == SqlDialect.SqlServer ? "Max Pool Size" : "Maximum Pool Size";
        return $"{keyword}={size};Application Name={Table}";
    }

    private async Task HoldConnectionsAsync(string pool, int count)
    {
        for (var held = 0; held < count; held++)
            await DisposeAfterTest(Database.CreateConnection(pool)).OpenAsync();
    }
}

[Collection<SqlOnMariaDb>]
public sealed class MariaDbStoreTests(MariaDbDatabase database) : SqlStoreTests(database);

[Collection<SqlOnMySql>, FullTier]
public sealed class MySqlStoreTests(MySqlDatabase database) : SqlStoreTests(database);

[Collection<SqlOnPostgres>]
public sealed class PooledPostgresStoreTests(PooledPostgresDatabase database) : SqlStoreTests(database);

[Collection<SqlOnSqlite>]
public sealed class SqliteStoreTests(SqliteDatabase database) : SqlStoreTests(database);

[Collection<SqlOnSqlServer>]
public sealed class SqlServerStoreTests(SqlServerDatabase database) : SqlStoreTests(database);
