using AspireElection.Conformance;
using AspireElection.Stores.Redis;
using AspireElection.Timing;
using StackExchange.Redis;

namespace AspireElection.Tests.Redis;

/// <summary>The conformance suite on a dedicated Redis-compatible server, which it wipes.</summary>
public abstract class RedisStoreConformance : StoreConformance<RedisStore>
{
    private readonly List<IConnectionMultiplexer> _connections = [];
    private IConnectionMultiplexer? _admin;

    protected abstract string ConnectionString { get; }

    protected override Func<Task>? Wipe => WipeAsync;

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        foreach (var connection in _connections)
            connection.Dispose();
    }

    /// <summary>Each store has a separate connection, as each process has.</summary>
    protected override async Task<RedisStore> CreateStoreAsync() =>
        new(await ConnectAsync(ConnectionString), BootClock.Instance);

    protected override async Task<int> CountWaitingAsync(string election) =>
        (int)await (await AdminAsync()).SortedSetLengthAsync($"election:{{{election}}}:line");

    private async Task WipeAsync() => await (await AdminAsync()).ExecuteAsync("FLUSHALL");

    private async Task<IDatabase> AdminAsync()
    {
        _admin ??= await ConnectAsync(ConnectionString + ",allowAdmin=true");
        return _admin.GetDatabase();
    }

    private async Task<IConnectionMultiplexer> ConnectAsync(string connectionString)
    {
        var connection = await ConnectionMultiplexer.ConnectAsync(connectionString);
        _connections.Add(connection);
        return connection;
    }
}
