using AspireElection.Fencing;
using AspireElection.Stores.Sql;

namespace AspireElection.Tests.Sql;

/// <summary>Adds the tests for databases that can end a transaction whose client is idle.</summary>
public abstract class IdleLimitFenceTests(SqlDatabase database) : SqlFenceTests(database)
{
    [Fact]
    public async Task A_frozen_leaders_transaction_is_ended_by_the_server_so_that_its_successor_can_write()
    {
        var impatient = new SqlFenceOptions { Table = Options.Table, IdleTimeout = TimeSpan.FromSeconds(2) };
        await using var frozen = await BeginAsync(TermOf(5), impatient);

        await WriteAsync(TermOf(6, "node-2")).WaitAsync(WaitTimeout);

        var error = await Assert.ThrowsAnyAsync<Exception>(() => InsertAsync(frozen.Transaction));
        Assert.True(FenceTable.IsBrokenConnection(error), error.ToString());
        Assert.Equal(1, await Database.CountAsync(Table));
        // Dapper opens a closed connection by itself.
        await frozen.Connection.CloseAsync();
        await frozen.Connection.OpenAsync();
        await using var insert = frozen.Connection.CreateCommand();
        insert.CommandText = $"INSERT INTO {Table} VALUES (1)";
        await Task.WhenAny(insert.ExecuteNonQueryAsync());
        await Assert.ThrowsAsync<InvalidOperationException>(() => frozen.CommitAsync());
        Assert.Equal(1, await Database.CountAsync(Table));
    }

    [Fact]
    public Task The_first_transactions_of_different_tenants_overlap() => AssertFirstTransactionsOverlapAsync();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_idle_limit_does_not_outlast_the_transaction(bool commits)
    {
        var connection = DisposeAfterTest(Database.CreateConnection());
        await connection.OpenAsync();
        await using var limit = connection.CreateCommand();
        limit.CommandText =
            Database.Kind == SqlDialect.MySql ? "SELECT @@wait_timeout" : "SHOW idle_in_transaction_session_timeout";
        var before = await limit.ExecuteScalarAsync();

        await using (var fenced = await SqlFencedTransaction.BeginAsync(connection, TermOf(5), Options))
        {
            if (commits)
                await fenced.CommitAsync();
        }

        Assert.Equal(before, await limit.ExecuteScalarAsync());
    }
}
