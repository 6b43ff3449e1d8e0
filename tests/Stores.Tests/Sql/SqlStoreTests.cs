using System.Transactions;
using AspireElection.Stores.Sql;

namespace AspireElection.Tests.Sql;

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

    /// <summary>Acquires the leases of more elections than the store runs statements at a time.</summary>
    protected async Task<List<Term>> AcquireManyAsync(IElectionStore store)
    {
        List<Term> terms = [];
        for (var election = 0; election < 20; election++)
            terms.Add((await Acquire(store, CreateCandidacy("node-1", election: $"election-{election}"))).Term);
        return terms;
    }

    protected async Task HoldConnectionsAsync(string pool, int count)
    {
        for (var held = 0; held < count; held++)
            await DisposeAfterTest(Database.CreateConnection(pool)).OpenAsync();
    }
}

[Collection<SqlOnMariaDb>]
public sealed class MariaDbStoreTests(MariaDbDatabase database) : SharedPoolStoreTests(database);

[Collection<SqlOnMySql>]
public sealed class MySqlStoreTests(MySqlDatabase database) : SharedPoolStoreTests(database);

[Collection<SqlOnPostgres>]
public sealed class PooledPostgresStoreTests(PooledPostgresDatabase database) : SharedPoolStoreTests(database);

[Collection<SqlOnSqlite>]
public sealed class SqliteStoreTests(SqliteDatabase database) : SqlStoreTests(database);
