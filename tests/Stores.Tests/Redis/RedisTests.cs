using AspireElection.Conformance;
using AspireElection.Stores.Redis;
using AspireElection.Tests.Servers;
using AspireElection.Timing;
using StackExchange.Redis;

namespace AspireElection.Tests.Redis;

/// <summary>
/// The base class for tests that have a server per class, so they can count its commands, freeze it and wipe it.
/// </summary>
public abstract class RedisTests(RedisServer server) : StoreTestBase, IClassFixture<RedisServer>
{
    /// <summary>How long a released lease is reserved for the next candidate.</summary>
    protected static readonly TimeSpan ReservationDuration = TimeSpan.FromMilliseconds(250);

    private readonly List<IConnectionMultiplexer> _connections = [];
    private IConnectionMultiplexer? _admin;

    protected RedisServer Server { get; } = server;

    protected IDatabase Admin => _admin!.GetDatabase();

    public override async ValueTask InitializeAsync() => _admin = await ConnectAsync(Server.AdminConnectionString);

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        foreach (var connection in _connections)
            connection.Dispose();
    }

    protected async Task<IConnectionMultiplexer> ConnectAsync(string? connectionString = null)
    {
        var connection = await ConnectionMultiplexer.ConnectAsync(connectionString ?? Server.ConnectionString);
        _connections.Add(connection);
        return connection;
    }

    /// <summary>Starts a server for one test, which may leave it unusable.</summary>
    protected async Task<(RedisServer Server, IDatabase Admin)> StartDedicatedServerAsync()
    {
        var dedicated = DisposeAfterTest(new RedisServer());
        await dedicated.StartAsync();
        return (dedicated, (await ConnectAsync(dedicated.AdminConnectionString)).GetDatabase());
    }

    protected async Task<RedisStore> StoreAsync(string? connectionString = null) =>
        Store(await ConnectAsync(connectionString));

    protected RedisStore Store(IConnectionMultiplexer connection) =>
        DisposeAfterTest(new RedisStore(connection, Clock));

    protected Task UntilWaiting(int count) =>
        Until(async () => await WaitingAsync() == count, $"{count} candidates are in the queue");

    protected async Task<int> WaitingAsync() => (int)await Admin.SortedSetLengthAsync(Key("line"));

    protected RedisKey Key(string name) => $"election:{{{Election}}}:{name}";

    /// <summary>
    /// Creates a store that has run its scripts once. The first use of a script takes two requests, by hash and then by
    /// text. The first requests of a process are also slow, and on a busy machine can exceed a third of a short lease
    /// duration.
    /// </summary>
    protected async Task<RedisStore> WarmStoreAsync(string? connectionString = null)
    {
        var store = await StoreAsync(connectionString);
        var candidacy = new Candidacy("lesson", new CandidateId("node", "lesson"), TimeSpan.FromMinutes(1));
        var grant = await store.AcquireAsync(candidacy, default);
        await store.RenewAsync(grant.Term, TimeSpan.FromMinutes(1), default);
        await store.RemoveStaleAsync("lesson", TimeSpan.FromMinutes(1), default);
        await store.ReleaseAsync(grant.Term, default);
        return store;
    }

    /// <summary>Sends one request per store, so that all earlier requests of its waiters have completed.</summary>
    protected async Task FlushRequestsAsync(RedisStore[] stores)
    {
        foreach (var store in stores)
            await store.RemoveStaleAsync(Election, TimeSpan.FromHours(1), TestCancellation);
    }

    /// <summary>Returns the number of script requests since <see cref="ResetCommandStatsAsync"/>.</summary>
    protected Task<int> ScriptRequestsAsync() => Admin.CountCallsAsync("eval(?:sha)?");

    protected Task ResetCommandStatsAsync() => Admin.ExecuteAsync("CONFIG", "RESETSTAT");

    /// <summary>
    /// Whether a test can assume that a lease whose release began at <paramref name="releasedAt"/> is still reserved
    /// for the next candidate. On a busy machine the reservation may have expired.
    /// </summary>
    protected static bool ReservationHolds(long releasedAt) =>
        TimingBounds.Enforced || Clock.GetElapsedTime(releasedAt) < ReservationDuration * 0.9;

    /// <summary>
    /// Asserts that a lease was granted at least the given duration after a timestamp, allowing for the server's
    /// rounding.
    /// </summary>
    protected static void AssertWaited(Grant grant, long since, TimeSpan duration) => Assert.True(
        grant.AnchoredAt >= since + (duration - TimeSpan.FromMilliseconds(2)).ToTicksOf(Clock),
        $"Granted after {Clock.GetElapsedTime(since, grant.AnchoredAt).TotalMilliseconds} ms, " +
        $"expected at least {duration.TotalMilliseconds} ms.");
}
