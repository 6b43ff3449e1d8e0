using System.Data.Common;
using AspireElection.Fencing;
using AspireElection.Stores.Sql;

namespace AspireElection.Tests.Sql;

/// <summary>Fenced transactions on every database.</summary>
public abstract class SqlFenceTests(SqlDatabase database) : SqlTestBase(database)
{
    protected SqlFenceOptions Options { get; } = new() { Table = SqlDatabase.NewName() };

    private bool RefusesExisting => Database.Kind is SqlDialect.MySql or SqlDialect.SqlServer;

    public override async ValueTask InitializeAsync() => await Database.QueryAsync($"CREATE TABLE {Table} (n int)");

    [Fact]
    public async Task A_term_can_write_repeatedly_until_a_newer_term_has_written()
    {
        await WriteAsync(TermOf(5));
        await WriteAsync(TermOf(5));
        await WriteAsync(TermOf(FencingToken.Max, "node-2"));
        await Assert.ThrowsAsync<StaleTermException>(() => WriteAsync(TermOf(FencingToken.Max - 1)));
        Assert.Equal(3, await Database.CountAsync(Table));
    }

    [Theory]
    [InlineData("node-2", "mine")]
    [InlineData("NODE-1", "mine")]
    [InlineData("node-1", "MINE")]
    public async Task Another_holder_of_the_same_token_is_rejected(string node, string incarnation)
    {
        await WriteAsync(TermOf(5));
        await Assert.ThrowsAsync<StaleTermException>(() => WriteAsync(TermOf(5, node, incarnation)));
    }

    [Fact]
    public async Task Elections_whose_names_differ_in_case_have_separate_fences()
    {
        await WriteAsync(TermOf(9) with { Election = "Shop" });
        await WriteAsync(TermOf(5) with { Election = "shop" });
        Assert.Equal(2, await Database.CountAsync(Options.Table));
    }

    [Fact]
    public async Task Concurrent_first_writes_create_the_fence_table_and_all_succeed()
    {
        await Task.WhenAll(Enumerable.Range(0, 6).Select(n =>
            Task.Run(() => WriteAsync(TermOf(5) with { Election = $"election-{n % 2}" }))));
        Assert.Equal(6, await Database.CountAsync(Table));
    }

    [Fact]
    public async Task Disposing_without_a_commit_rolls_back_the_writes_and_the_fence()
    {
        await using (var fenced = await BeginAsync(TermOf(9)))
            await InsertAsync(fenced.Transaction);
        await WriteAsync(TermOf(5));
        Assert.Equal(1, await Database.CountAsync(Table));
    }

    [Fact]
    public async Task A_stale_writer_that_races_with_its_successors_open_transaction_is_rejected()
    {
        await WriteAsync(TermOf(5));
        await using var successor = await BeginAsync(TermOf(6, "node-2"));
        var stale = Task.Run(() => WriteAsync(TermOf(5)));
        await InsertAsync(successor.Transaction);
        await successor.CommitAsync();
        await Assert.ThrowsAsync<StaleTermException>(() => stale.WaitAsync(WaitTimeout));
    }

    [Fact]
    public async Task An_existing_transaction_is_refused_only_if_the_server_would_commit_statements_after_its_end()
    {
        var connection = DisposeAfterTest(Database.CreateConnection());
        await connection.OpenAsync();
        await using var transaction = await connection.BeginTransactionAsync();
        await InsertAsync(transaction);

        var error = await Record.ExceptionAsync(() => transaction.FenceAsync(TermOf(5), Options));
        await Record.ExceptionAsync(() => transaction.CommitAsync());

        Assert.Equal(RefusesExisting, error?.Message.Contains("SqlFencedTransaction.BeginAsync") == true);
        Assert.Equal(RefusesExisting ? 0 : 1, await Database.CountAsync(Table));
    }

    [Fact]
    public async Task Fencing_an_existing_transaction_creates_the_table_without_committing_earlier_writes()
    {
        var connection = DisposeAfterTest(Database.CreateConnection());
        await connection.OpenAsync();
        await using (var transaction = await connection.BeginTransactionAsync())
        {
            await InsertAsync(transaction);
            var error = await Record.ExceptionAsync(() => transaction.FenceAsync(TermOf(9), Options));
            Assert.Equal(RefusesExisting, error is not null);
        }

        await WriteAsync(TermOf(5));
        Assert.Equal(1, await Database.CountAsync(Table));
    }

    [Fact]
    public async Task An_existing_transaction_of_a_stale_term_cannot_be_committed_even_with_an_older_snapshot()
    {
        await WriteAsync(TermOf(5));
        var connection = DisposeAfterTest(Database.CreateConnection());
        await connection.OpenAsync();
        // SQLite allows only one write transaction at a time.
        if (Database.Kind == SqlDialect.Sqlite)
            await WriteAsync(TermOf(6, "node-2"));
        await using var transaction = await connection.BeginTransactionAsync();
        await ExecuteAsync(transaction, $"SELECT COUNT(*) FROM {Options.Table}");
        await InsertAsync(transaction);
        if (Database.Kind != SqlDialect.Sqlite)
            await WriteAsync(TermOf(6, "node-2"));

        await Assert.ThrowsAsync(
            RefusesExisting ? typeof(InvalidOperationException) : typeof(StaleTermException),
            () => transaction.FenceAsync(TermOf(5), Options));

        await Assert.ThrowsAsync<InvalidOperationException>(() => transaction.CommitAsync());
        Assert.Equal(2, await Database.CountAsync(Table));
    }

    [Fact]
    public async Task A_fenced_transaction_can_be_fenced_for_a_second_election()
    {
        await using var fenced = await BeginAsync(TermOf(5));
        await fenced.Transaction.FenceAsync(TermOf(7) with { Election = "other" }, Options);
        await InsertAsync(fenced.Transaction);
        await fenced.CommitAsync();
        Assert.Equal(1, await Database.CountAsync(Table));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_transaction_that_the_server_has_ended_stores_nothing_and_cannot_commit(bool fencesAgain)
    {
        var connection = DisposeAfterTest(Database.CreateConnection());
        if (Database.Kind == SqlDialect.MySql)
            connection.ConnectionString += ";AllowUserVariables=true";
        await connection.OpenAsync();
        await using (var fenced = await SqlFencedTransaction.BeginAsync(connection, TermOf(5), Options))
        {
            await using var insert = fenced.CreateCommand($"INSERT INTO {Table} VALUES (1)");
            await insert.ExecuteNonQueryAsync();
            await EndOnTheServerAsync(fenced.Transaction);

            if (fencesAgain)
                await Assert.ThrowsAnyAsync<Exception>(() => fenced.Transaction.FenceAsync(TermOf(5), Options));
            await Task.WhenAny(insert.ExecuteNonQueryAsync());

            await Assert.ThrowsAsync<InvalidOperationException>(() => fenced.CommitAsync());
        }

        Assert.Equal(0, await Database.CountAsync(Table));
        await using var unfenced = connection.CreateCommand();
        unfenced.CommandText = $"INSERT INTO {Table} VALUES (1)";
        await unfenced.ExecuteNonQueryAsync();
        Assert.Equal(1, await Database.CountAsync(Table));
    }

    protected Task InsertAsync(DbTransaction transaction) =>
        ExecuteAsync(transaction, $"INSERT INTO {Table} VALUES (1)");

    protected Term TermOf(long token, string node = "node-1", string incarnation = "mine") =>
        new(Election, new CandidateId(node, incarnation), token);

    protected Task<SqlFencedTransaction> BeginAsync(Term term, SqlFenceOptions? options = null) =>
        SqlFencedTransaction.BeginAsync(Database.CreateConnection(), term, options ?? Options);

    protected async Task WriteAsync(Term term)
    {
        await using var fenced = await BeginAsync(term);
        await using var command = fenced.CreateCommand($"INSERT INTO {Table} VALUES (1)");
        await command.ExecuteNonQueryAsync();
        await fenced.CommitAsync();
    }

    protected async Task AssertFirstTransactionsOverlapAsync()
    {
        await WriteAsync(TermOf(5) with { Election = "z" });
        await using var first = await BeginAsync(TermOf(5) with { Election = "tenant-1" }, Options);

        await WriteAsync(TermOf(5) with { Election = "tenant-0" }).WaitAsync(WaitTimeout);
        await WriteAsync(TermOf(5) with { Election = "tenant-2" }).WaitAsync(WaitTimeout);

        await first.CommitAsync();
        Assert.Equal(3, await Database.CountAsync(Table));
    }

    protected static async Task ExecuteAsync(DbTransaction transaction, string sql)
    {
        await using var command = transaction.Connection!.CreateCommand();
        (command.Transaction, command.CommandText) = (transaction, sql);
        await command.ExecuteScalarAsync();
    }

    private Task EndOnTheServerAsync(DbTransaction transaction) => Database.Kind == SqlDialect.MySql
        ? MySqlDeadlock.LoseAsync(Database.CreateConnection(), sql => ExecuteAsync(transaction, sql))
        : Assert.ThrowsAnyAsync<DbException>(() => ExecuteAsync(transaction, Database.Kind switch
        {
            SqlDialect.Sqlite => $"INSERT OR ROLLBACK INTO {Options.Table} SELECT * FROM {Options.Table}",
            SqlDialect.SqlServer => "SELECT CAST('text' AS int)",
            _ => "SELECT 1 / 0",
        }));
}

[Collection<SqlOnMariaDb>]
public sealed class MariaDbFenceTests(MariaDbDatabase database) : IdleLimitFenceTests(database);

[Collection<SqlOnMySql>]
public sealed class MySqlFenceTests(MySqlDatabase database) : IdleLimitFenceTests(database);

[Collection<SqlOnPostgres>]
public sealed class PooledPostgresFenceTests(PooledPostgresDatabase database) : IdleLimitFenceTests(database);

[Collection<SqlOnSqlite>]
public sealed class SqliteFenceTests(SqliteDatabase database) : SqlFenceTests(database);

[Collection<SqlOnSqlServer>, Suite(TestSuite.SqlServer)]
public sealed class SqlServerFenceTests(SqlServerDatabase database) : SqlFenceTests(database)
{
    [Fact]
    public Task The_first_transactions_of_different_tenants_overlap() => AssertFirstTransactionsOverlapAsync();
}
