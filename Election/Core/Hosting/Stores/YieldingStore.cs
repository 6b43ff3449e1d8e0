using AspireElection.Stores;

namespace AspireElection.Hosting;

/// <summary>
/// Makes an in-memory store complete asynchronously, as a remote store does, so that the warm-up also compiles the
/// asynchronous code paths.
/// </summary>
internal sealed class YieldingStore(IElectionStore store) : DelegatingStore(store.Kind)
{
    public override string Promise => store.Promise;

    internal override StoreCapabilities Capabilities => StoreCapabilities.Of(store);

    public override ValueTask DisposeAsync() => store.DisposeAsync();

    protected override async Task<IElectionStore> OpenAsync(CancellationToken cancellationToken)
    {
        await Task.Yield();
        return store;
    }
}
