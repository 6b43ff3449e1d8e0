using AspireElection.Stores.Postgres;

namespace AspireElection.Tests.Postgres;

/// <summary>Tests a server that is unresponsive, is a standby, or has lost its synchronous standby.</summary>
public sealed class ServerFaultTests : DedicatedServerFacts
{
    [Fact, AlsoTimed]
    public async Task Canceling_a_renewal_while_the_server_is_unresponsive_does_not_end_the_session()
    {
        var store = CreateStore();
        var leaseDuration = TimeSpan.FromSeconds(30);
        var grant = await AcquireAsync(store, leaseDuration);
        Server.Freeze();
        for (var attempt = 0; attempt < 2; attempt++)
        {
            using var limit = new CancellationTokenSource(TimeSpan.FromMilliseconds(200), Clock);
            var before = Clock.GetTimestamp();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(
                () => store.RenewAsync(grant.Term, leaseDuration, limit.Token).AsTask().WaitAsync(WaitTimeout));
            TimingBounds.AssertAtMost(TimeSpan.FromSeconds(5), Since(before), "Canceling the renewal");
        }

        Server.Continue();
        Assert.Equal(
            RenewAnswer.Renewed,
            await store.RenewAsync(grant.Term, leaseDuration, CancellationToken.None).AsTask().WaitAsync(WaitTimeout));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_store_can_be_disposed_while_an_observer_waits_for_an_unresponsive_server(bool tablesAreKnown)
    {
        var store = CreateStore(Server.ConnectionString + ";Timeout=300;Command Timeout=0;Pooling=false");
        if (tablesAreKnown)
            await store.ListAsync(Election, CancellationToken.None);
        Server.Freeze();
        await using var observer = store.ObserveAsync(Election, CancellationToken.None).GetAsyncEnumerator();
        var firstRead = observer.MoveNextAsync().AsTask();
        await store.DisposeAsync().AsTask().WaitAsync(WaitTimeout);
        await Assert.ThrowsAnyAsync<Exception>(() => firstRead.WaitAsync(WaitTimeout));
        Server.Continue();
    }

    [Fact]
    public async Task Acquiring_a_lease_on_a_standby_server_is_refused()
    {
        // Create the tables first, so that being a standby is the server's only problem.
        await CreateStore().ReleaseAsync((await AcquireAsync(CreateStore(), WaitTimeout)).Term, CancellationToken.None);
        await Server.StopAsync();
        await File.WriteAllTextAsync(Path.Combine(Server.Folder, "data", "standby.signal"), string.Empty);
        await Server.StartAsync();
        var refused =
            await Assert.ThrowsAsync<StoreUnavailableException>(() => AcquireAsync(CreateStore(), WaitTimeout));
        Assert.Contains("it is a standby", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_unavailable_synchronous_standby_does_not_block_elections_and_is_reported_for_writes()
    {
        await Server.QueryAsync("ALTER SYSTEM SET synchronous_standby_names = 'away'");
        await Server.QueryAsync("SELECT pg_reload_conf()");
        var store = CreateStore(Server.ConnectionString + ";Command Timeout=4");
        var grant = await AcquireAsync(store, WaitTimeout);
        var refused = await Assert.ThrowsAsync<StoreUnavailableException>(
            () => store.WriteAsync(grant.Term, "key", "value", CancellationToken.None).AsTask().WaitAsync(WaitTimeout));
        Assert.Contains(
            "waits for a synchronous standby that is unavailable", refused.Message, StringComparison.Ordinal);
        Assert.Equal(
            RenewAnswer.Renewed,
            await store.RenewAsync(grant.Term, WaitTimeout, CancellationToken.None).AsTask().WaitAsync(WaitTimeout));
        await Server.QueryAsync("ALTER SYSTEM RESET synchronous_standby_names");
        await Server.QueryAsync("SELECT pg_reload_conf()");
    }

    [Fact]
    public async Task A_closed_session_with_a_temporary_table_releases_its_lock_without_the_synchronous_standby()
    {
        // A user who cannot create the missing waiters table gets a temporary one.
        await AcquireWhenAvailable(CreateStore(), () => CreateCandidacy("owner", election: "another"));
        await Server.QueryAsync("""
            DROP TABLE election_waiters; CREATE ROLE limited LOGIN PASSWORD 'secret';
            GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA public TO limited
            """);
        var limited = $"{Server.ConnectionString};Username=limited;Password=secret";
        await Server.QueryAsync("ALTER SYSTEM SET synchronous_standby_names = 'absent'");
        await Server.QueryAsync("SELECT pg_reload_conf()");
        try
        {
            var first = CreateStore(limited);
            await Acquire(first, CreateCandidacy("node-1"));
            await first.DisposeAsync();
            await Acquire(CreateStore(limited), CreateCandidacy("node-2", failoverOnDisconnect: true));
        }
        finally
        {
            await Server.QueryAsync("ALTER SYSTEM RESET synchronous_standby_names");
            await Server.QueryAsync("SELECT pg_reload_conf()");
        }
    }

    private Task<Grant> AcquireAsync(PostgresStore store, TimeSpan leaseDuration) =>
        AcquireWhenAvailable(store, () => CreateCandidacy("node-1", leaseDuration), "broke");
}
