namespace AspireElection.Tests.Sql;

/// <summary>Adds the tests for databases on which the store uses the application's limited connection pool.</summary>
public abstract class SharedPoolStoreTests(SqlDatabase database) : SqlStoreTests(database)
{
    [Fact]
    public async Task A_pool_of_one_that_the_application_exhausts_is_named_in_the_error()
    {
        var pool = Database.PoolSettings(Table, 1);
        var adapter = OpenAdapter(pool);
        var version = await adapter.WriteAsync("key", "first", null, default);
        await HoldConnectionsAsync(pool, 1);
        using var timeout = new CancellationTokenSource();

        var write = adapter.WriteAsync("key", "second", version, timeout.Token).AsTask();
        timeout.CancelAfter(TimeSpan.FromSeconds(1));

        var error = await Assert.ThrowsAsync<StoreUnavailableException>(() => write.WaitAsync(WaitTimeout / 2));
        Assert.Contains("exhausted its connection pool", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(10)]
    public async Task Leaders_renew_concurrently_while_the_application_exhausts_the_pool(int size)
    {
        var pool = Database.PoolSettings(Table, size);
        var store = Open(pool);
        var terms = await AcquireManyAsync(store);
        // The store keeps the last connection.
        await HoldConnectionsAsync(pool, size - 1);

        var answers = await Task.WhenAll(terms.Select(term => store.RenewAsync(term, LongLease, default).AsTask()));

        Assert.All(answers, answer => Assert.Equal(RenewAnswer.Renewed, answer));
    }
}
