using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Busy;

/// <summary>
/// Tests work that blocks the thread pool. Only a real process shows whether a renewal resumes on the pool. The tests
/// mostly wait, so the stores run concurrently.
/// </summary>
public abstract class BusyWorkTests(string store)
{
    private protected BusyWorker Worker => new(store, ConnectionString);

    protected abstract string ConnectionString { get; }

    [Theory]
    [InlineData("job")]
    [InlineData("migration")]
    [InlineData("service")]
    [InlineData("40")]
    public Task Work_that_blocks_the_pool_from_its_first_line_finishes_at_its_first_attempt(string work) =>
        (Worker with { Work = work }).AssertFinishesAsync();

    [Theory]
    [InlineData("0s")]
    [InlineData("7s")]
    public async Task At_the_starvation_limit_the_term_ends_and_the_log_names_the_option_instead_of_the_store(
        string limit)
    {
        await using var leader = (Worker with { Settings = [$"AspireElection__StarvationLimit={limit}"] }).Start();

        await BusyWorker.UntilPrintedAsync(leader, "started", count: 2);

        Assert.Equal(["canceled job"], BusyWorker.Lines(leader, "canceled"));
        Assert.Single(
            BusyWorker.Lines(leader, "event 56 "),
            line => line.Contains($"StarvationLimit of {limit[0]} s", StringComparison.Ordinal));
        Assert.Empty(BusyWorker.Lines(leader, "event 6 "));
    }
}

/// <summary>Gives each test a dedicated server.</summary>
public abstract class BusyWorkOnServerTests<TServer>(string store) : BusyWorkTests(store), IAsyncLifetime
    where TServer : RealServer, new()
{
    protected TServer Server { get; } = new();

    protected override string ConnectionString => Server.ConnectionString;

    public async ValueTask InitializeAsync() => await Server.StartAsync();

    public ValueTask DisposeAsync() => Server.DisposeAsync();
}

public sealed class BusyWorkOnFiles() : BusyWorkTests("file"), IDisposable
{
    private readonly LockFolder _folder = new();

    protected override string ConnectionString => _folder.Path;

    public void Dispose() => _folder.Dispose();
}

public sealed class BusyWorkOnRedis() : BusyWorkOnServerTests<RedisServer>("redis");

public sealed class BusyWorkOnPostgres() : BusyWorkOnServerTests<PostgresServer>("postgres");

/// <summary>Tests the most partitions that each store runs, with the default lease duration, on one node.</summary>
[Collection(ExclusiveMachine.Name), Suite(TestSuite.Timing)]
public sealed class BusyPartitionLimitTests
{
    [Theory]
    [InlineData("redis")]
    [InlineData("postgres")]
    public async Task A_busy_node_keeps_4096_partitions(string store)
    {
        await using RealServer server = store == "redis" ? new RedisServer() : new PostgresServer();
        await server.StartAsync();
        await AssertKeepsAsync(new BusyWorker(store, server.ConnectionString) { Work = "4096" });
    }

    [Fact]
    public async Task A_busy_node_keeps_512_partitions_on_files()
    {
        using var folder = new LockFolder();
        await AssertKeepsAsync(new BusyWorker("file", folder.Path) { Work = "512" });
    }

    private static Task AssertKeepsAsync(BusyWorker worker) =>
        (worker with { LeaseDuration = new ElectionOptions().LeaseDuration }).AssertFinishesAsync();
}
