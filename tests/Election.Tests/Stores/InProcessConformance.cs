using AspireElection.Conformance;
using AspireElection.Stores.InProcess;
using AspireElection.Timing;

namespace AspireElection.Tests.Stores;

public sealed class InProcessConformance : StoreConformance<InProcessStore>
{
    private readonly InProcessStore _store = new(BootClock.Instance);

    protected override TimeSpan ShortLease => TimeSpan.FromMilliseconds(400);

    protected override Func<Task>? Wipe => WipeAsync;

    /// <summary>Returns the same instance each time, because all candidates of an in-process store share it.</summary>
    protected override Task<InProcessStore> CreateStoreAsync() => Task.FromResult(_store);

    protected override Task<int> CountWaitingAsync(string election) => Task.FromResult(_store.CountWaiters(election));

    private Task WipeAsync()
    {
        _store.Wipe();
        return Task.CompletedTask;
    }
}
