using AspireElection.Timing;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>
/// A Redis store whose client is created on first use and off the caller's thread, because creating it blocks on the
/// server and can throw while the server is unavailable. The host starts regardless, and its candidates are followers
/// until the server is available.
/// </summary>
/// <param name="connect">Creates the Redis client. It is called again after it throws.</param>
/// <param name="createStore">Creates the store for the client.</param>
/// <param name="confirmByReplicas">See <see cref="RedisStore"/>.</param>
internal sealed class LazyRedisStore(
    Func<IConnectionMultiplexer> connect, Func<IConnectionMultiplexer, RedisStore> createStore, int confirmByReplicas)
    : DelegatingStore("redis")
{
    private readonly Lock _lock = new();
    private readonly LoginThrottle _logins =
        new(error => error is StoreUnavailableException { IsDenied: true }, BootClock.Instance, loginsPerAttempt: 2);

    private Task<IElectionStore>? _store;
    private volatile StoreCapabilities _capabilities = RedisStore.CommonCapabilities;

    /// <summary>Blocking renewals are added when the client is created, because they depend on its options.</summary>
    internal override StoreCapabilities Capabilities => _capabilities;

    public override string Promise => RedisStore.GetGuarantee(confirmByReplicas);

    public override async ValueTask DisposeAsync()
    {
        Task<IElectionStore>? store;
        lock (_lock)
            store = _store;
        // A store that is still connecting has not granted any lease.
        if (store is { IsCompletedSuccessfully: true })
            await (await store).DisposeAsync();
    }

    protected override Task<IElectionStore> OpenAsync(CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            if (_store is null or { IsFaulted: true })
            {
                // The client needs pool threads to connect, so the call that waits for it must not occupy one.
                _store = _logins.RunAsync(() => Task.Factory.StartNew(
                    Connect, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default));
            }

            return _store.IsCompletedSuccessfully ? _store : _store.WaitAsync(cancellationToken);
        }
    }

    private IElectionStore Connect()
    {
        try
        {
            var store = createStore(connect());
            _capabilities = _capabilities with { RenewBlocking = StoreCapabilities.Of(store).RenewBlocking };
            return store;
        }
        catch (RedisConnectionException exception)
        {
            throw RedisErrors.ForConnect(exception);
        }
    }
}
