using System.Collections.Concurrent;

namespace AspireElection.Stores.Records;

/// <summary>The stores that the elections of a host share, so that their reads are combined.</summary>
/// <remarks>
/// The host disposes each election's store right after its candidate, while other candidates may still need it. This
/// service is created before all of them, so it is disposed last and closes the stores instead.
/// </remarks>
internal sealed class SharedRecordStores : IAsyncDisposable
{
    private readonly ConcurrentDictionary<object, RecordElectionStore> _stores = new();

    /// <param name="key">A value that is equal for elections that can share a store.</param>
    /// <param name="create">Creates the store, without connecting.</param>
    public RecordElectionStore Get(object key, Func<RecordElectionStore> create) => _stores.GetOrAdd(key, _ =>
    {
        var store = create();
        store.IsShared = true;
        return store;
    });

    public async ValueTask DisposeAsync()
    {
        foreach (var store in _stores.Values)
        {
            store.IsShared = false;
            await store.DisposeAsync();
        }
    }
}
