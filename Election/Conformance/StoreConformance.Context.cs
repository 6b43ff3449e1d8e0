using static AspireElection.Conformance.BlockedThread;

namespace AspireElection.Conformance;

/// <summary>Synchronization context: no store call resumes on the caller's context.</summary>
public abstract partial class StoreConformance<TStore>
{
    [Fact]
    public async Task Blocking_on_any_store_call_from_a_UI_thread_does_not_deadlock()
    {
        var store = await OpenStoreAsync();
        var self = CreateMember("node-1", "x");

        await RunAsync(() =>
        {
            var term = Block(store.AcquireAsync(new Candidacy(Election, self.Id, LongLease), default)).Term;
            var sightings = store.ObserveAsync(Election, default).GetAsyncEnumerator();
            Assert.True(Block(sightings.MoveNextAsync()));
            Block(sightings.DisposeAsync());
            Assert.Equal(RenewAnswer.Renewed, Block(store.RenewAsync(term, LongLease, default)));
            Block(store.WriteAsync(term, "key", "value", default));
            Block(store.AppendAsync(term, "log", "entry", 1, default));
            Assert.Single(Block(store.ReadAsync(Election, "key", default)));
            Assert.Single(Block(store.ReadLogAsync(Election, "log", default)));
            Block(store.HeartbeatAsync(self, default));
            Block(store.ListAsync(Election, default));
            Block(store.RemoveStaleAsync(Election, LongLease, default));
            Block(store.LeaveAsync(Election, self.Id, default));
            Block(store.ReleaseAsync(term, default));
        });
    }
}
