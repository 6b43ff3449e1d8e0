using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>
/// A Redis store whose client is created on first use. The host starts even if the server is unavailable, and its
/// candidates are followers until it is available.
/// </summary>
/// <param name="connect">Creates the Redis client. It is called again after it throws.</param>
/// <param name="createStore">Creates the store for the client.</param>
/// <param name="confirmByReplicas">See <see cref="RedisStore"/>.</param>
internal sealed class LazyRedisStore(
    Func<IConnectionMultiplexer> connect, Func<IConnectionMultiplexer, RedisStore> createStore, int confirmByReplicas)
    : DelegatingStore("redis"), IRedisLocation
{
    private volatile StoreCapabilities? _capabilities;

    /// <summary>The prefix of the store that will be created.</summary>
    public string KeyPrefix { get; init; } = "";

    public RedisLocation Location => new(connect, KeyPrefix);

    public override string Promise => RedisStore.GetGuarantee(confirmByReplicas);

    /// <summary>Blocking renewals are added when the client is created, because they depend on its options.</summary>
    internal override StoreCapabilities Capabilities => _capabilities ?? (field ??= RedisStore.CommonCapabilities with
    {
        ReadValueAsync = ForwardReadValueAsync,
        StartCheck = CheckAsync,
        IsConnected = () => Store.Opened is { } opened && StoreCapabilities.Of(opened).IsConnected!(),
    });

    private LazyConnection<IElectionStore> Store =>
        field ?? LazyInitializer.EnsureInitialized(ref field, () => new(Connect));

    /// <summary>A store that is still connecting has not granted any lease.</summary>
    public override ValueTask DisposeAsync() => Store.Opened?.DisposeAsync() ?? default;

    protected override Task<IElectionStore> OpenAsync(CancellationToken cancellationToken) =>
        Store.OpenAsync(cancellationToken);

    private async Task CheckAsync(CancellationToken cancellationToken) =>
        await StoreCapabilities.Of(await OpenAsync(cancellationToken)).StartCheck!(cancellationToken);

    private RedisStore Connect()
    {
        var store = createStore(connect());
        _capabilities = Capabilities with { RenewBlocking = StoreCapabilities.Of(store).RenewBlocking };
        return store;
    }
}
