using AspireElection.Stores;
using AspireElection.Stores.InProcess;
using AspireElection.Stores.Postgres;
using AspireElection.Tests.Simulation;
using AspireElection.Timing;

namespace AspireElection.Tests.Core;

/// <summary>Verifies that an application's store decorator behaves like the store that it wraps.</summary>
public sealed class StoreCapabilitiesTests
{
    [Fact]
    public async Task A_decorated_postgres_store_keeps_the_warning_about_two_leaders()
    {
        await using var store = new PostgresStore("Host=127.0.0.1", BootClock.Instance);
        foreach (var decorator in new IElectionStore[] { new InterceptedStore(store), new Decorator(store) })
        {
            await using var byDefault = new Candidate("jobs", decorator, new ElectionOptions());
            await using var quick = new Candidate("jobs", decorator, new() { FailoverOnDisconnect = true });
            Assert.Contains("two leaders are possible", quick.Loop.Failover.Guarantee, StringComparison.Ordinal);
            Assert.Equal(decorator.Promise, byDefault.Loop.Failover.Guarantee);
        }
    }

    [Fact]
    public async Task A_decorated_in_process_store_does_not_watch_processes_or_time_out_ledger_reads()
    {
        await using var store = new InProcessStore();
        await using var candidate = new Candidate("jobs", new Decorator(store), new ElectionOptions());
        Assert.False(candidate.Loop.Failover.Mode.OnProcessExit);
        Assert.False(StoreCapabilities.Of(candidate.Store).LedgerReadsNeedLeader);
    }

    private sealed class Decorator(IElectionStore store) : DelegatingStore(store.Kind)
    {
        public override string Promise => store.Promise;

        public override ValueTask DisposeAsync() => default;

        protected override Task<IElectionStore> OpenAsync(CancellationToken cancellationToken) =>
            Task.FromResult(store);
    }
}
