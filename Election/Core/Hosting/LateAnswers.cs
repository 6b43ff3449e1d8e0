using AspireElection.Stores;

namespace AspireElection.Hosting;

/// <summary>
/// A store in memory that has callers wait for its answers, as a server does: to be waited for is code of its own.
/// </summary>
internal sealed class LateAnswers(IElectionStore store) : StoreBehind(store.Kind)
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
