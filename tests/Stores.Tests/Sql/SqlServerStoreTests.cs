namespace AspireElection.Stores.Tests.Sql;

/// <summary>
/// On SQL Server, the store adds <c>ConnectRetryCount=0</c> to its connection string. The driver pools by connection
/// string, so the store's connections form a separate pool of the same size.
/// </summary>
[Collection<SqlOnSqlServer>, Suite(TestSuite.SqlServer)]
public sealed class SqlServerStoreTests(SqlServerDatabase database) : SqlStoreTests(database)
{
    /// <summary>
    /// With a shared pool, the renewals would fail in the small one. In the normal one, the application could not open
    /// the connection that the store keeps.
    /// </summary>
    [Theory]
    [InlineData(2)]
    [InlineData(10)]
    public async Task Leaders_renew_from_a_separate_pool_while_the_application_exhausts_its_own(int size)
    {
        var pool = $"Max Pool Size={size};Connect Timeout=5;Application Name={Table}";
        var store = Open(pool);
        var terms = await AcquireManyAsync(store);
        await HoldConnectionsAsync(pool, size);
        // The driver throws this exception if no pooled connection becomes free within the connect timeout.
        await Assert.ThrowsAsync<InvalidOperationException>(() => HoldConnectionsAsync(pool, 1));

        var answers = await Task.WhenAll(terms.Select(term => store.RenewAsync(term, LongLease, default).AsTask()));

        Assert.All(answers, answer => Assert.Equal(RenewAnswer.Renewed, answer));
    }

    [Fact]
    public async Task A_trigger_that_changes_rows_does_not_make_a_failed_conditional_write_look_successful()
    {
        var records = OpenAdapter(string.Empty);
        Assert.NotNull(await records.WriteAsync("key", "first", null, TestCancellation));
        await Database.QueryAsync($"CREATE TABLE {Table}_audit (n int)");
        await Database.QueryAsync(
            $"CREATE TRIGGER {Table}_trigger ON {Table} AFTER INSERT, UPDATE AS INSERT INTO {Table}_audit VALUES (1)");

        Assert.Null(await records.WriteAsync("key", "second", "another version", TestCancellation));
        Assert.Null(await records.WriteAsync("key", "second", null, TestCancellation));
    }
}
