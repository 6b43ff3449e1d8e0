using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>
/// Elects through a client that is made when it is first needed, and off the caller's thread: making it waits for the server, and may throw
/// while that is away. A host starts all the same, and its nodes are followers until the server is there.
/// </summary>
/// <param name="connect">Makes the client; called again after it threw.</param>
/// <param name="open">Makes the store over it.</param>
/// <param name="confirmByReplicas">See <see cref="RedisStore"/>.</param>
internal sealed class LateRedisStore(Func<IConnectionMultiplexer> connect, Func<IConnectionMultiplexer, RedisStore> open, int confirmByReplicas) : StoreBehind("redis")
{
    private readonly Lock _gate = new();
    private Task<IElectionStore>? _store;

    internal override StoreCapabilities Capabilities { get; } = new() { DisconnectFailover = DisconnectFailover.OptIn };

    public override string Promise => RedisStore.PromiseOf(confirmByReplicas);

    public override async ValueTask DisposeAsync()
    {
        Task<IElectionStore>? store;
        lock (_gate)
            store = _store;
        // One that is still connecting has granted nothing.
        if (store is { IsCompletedSuccessfully: true })
            await (await store).DisposeAsync();
    }

    protected override Task<IElectionStore> OpenAsync(CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            if (_store is null or { IsFaulted: true })
                _store = Task.Run(Connect, CancellationToken.None);
            return _store.IsCompletedSuccessfully ? _store : _store.WaitAsync(cancellationToken);
        }
    }

    private IElectionStore Connect()
    {
        try
        {
            return open(connect());
        }
        catch (RedisConnectionException exception)
        {
            throw RedisErrors.OfConnect(exception);
        }
    }
}
