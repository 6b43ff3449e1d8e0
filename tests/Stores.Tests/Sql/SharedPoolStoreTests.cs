namespace AspireElection.Stores.Tests.Sql;

/// <summary>Adds the tests for databases on which the store uses the application's limited connection pool.</summary>
public abstract class SharedPoolStoreTests(SqlDatabase database) : SqlStoreTests(database)
{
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
        var terms = await AcquireManyAsync(store);
        // The store keeps the tenth connection.
        await HoldConnectionsAsync(pool, 9);

        var answers = await Task.WhenAll(terms.Select(term => store.RenewAsync(term, LongLease, default).AsTask()));

        Assert.All(answers, answer => Assert.Equal(RenewAnswer.Renewed, answer));
    }

    private string PoolOf(int size) => $"Maximum Pool Size={size};Application Name={Table}";
}
