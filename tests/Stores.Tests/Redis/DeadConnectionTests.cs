using AspireElection.Tests.Faults.Harness;
using AspireElection.Tests.Servers;
using StackExchange.Redis;

namespace AspireElection.Tests.Redis;

/// <summary>Tests connections of the application's Redis client that stay open but deliver no data.</summary>
public sealed class DeadConnectionTests(RedisServer server) : RedisTests(server)
{
    private static readonly TimeSpan LeaseDuration = TimeSpan.FromSeconds(2);

    [Theory]
    [InlineData("", 1000, 5000)]
    [InlineData(",asyncTimeout=7000", 7000, 7000)]
    public async Task Only_a_default_client_timeout_is_lowered_and_only_while_the_server_is_unresponsive(
        string setting, int unresponsive, int afterwards)
    {
        var proxy = DisposeAfterTest(new TcpProxy(Server.Port));
        var options = ConfigurationOptions.Parse($"127.0.0.1:{proxy.Port},password={Server.Password}{setting}");
        await using var connection = await ConnectionMultiplexer.ConnectAsync(options);
        var store = Store(connection);
        var term = (await AcquireWhenAvailable(store, () => CreateCandidacy("node-1", LeaseDuration))).Term;

        proxy.BlackHole();
        await Assert.ThrowsAsync<StoreUnavailableException>(() =>
            store.RenewAsync(term, LeaseDuration, TestCancellation).AsTask());
        Assert.Equal(unresponsive, options.AsyncTimeout);

        proxy.Heal();
        await Until(async () => await TryRenewAsync(store, term) is not null, "the server responds");
        Assert.Equal(afterwards, options.AsyncTimeout);
    }

    /// <summary>
    /// With its default timeout, the Redis client replaces each of its two dead connections after 20 s.
    /// </summary>
    [Fact, Suite(TestSuite.Timing)]
    public async Task A_leader_with_dead_connections_keeps_its_term_and_writes_before_the_default_client_timeout()
    {
        var proxy = DisposeAfterTest(new TcpProxy(Server.Port));
        var store = await StoreAsync($"127.0.0.1:{proxy.Port},password={Server.Password}");
        var options = new ElectionOptions { NodeId = "node-1", LeaseDuration = LeaseDuration };
        await using var candidate = new Candidate(Election, store, options);
        var first = await candidate.UntilLeadingAsync().WaitAsync(WaitTimeout);
        var started = Clock.GetTimestamp();

        proxy.LeaveNodeHalfOpen();

        await Wait.UntilAsync(TryWriteAsync, "the client has reconnected", within: WaitTimeout * 3);
        Assert.Null(first.EndedBecause);
        var elapsed = Clock.GetElapsedTime(started);
        TestContext.Current.TestOutputHelper?.WriteLine($"Wrote again after {elapsed.TotalSeconds:0.0} s");
        Assert.InRange(elapsed, TimeSpan.Zero, TimeSpan.FromSeconds(15));

        async Task<bool> TryWriteAsync() =>
            await Record.ExceptionAsync(() => store.WriteAsync(first.Term, "key", "value", default).AsTask()) is null;
    }
}
