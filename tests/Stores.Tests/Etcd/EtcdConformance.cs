using AspireElection.Conformance;
using AspireElection.Stores.Etcd;
using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Etcd;

/// <summary>
/// Runs the conformance suite on a dedicated etcd server, because the suite erases the server's data.
/// </summary>
[Suite(TestSuite.Conformance)]
public sealed class EtcdConformance(EtcdServer server)
    : StoreConformance<EtcdStore>, IClassFixture<EtcdServer>
{
    protected override Func<Task>? Wipe => WipeAsync;

    /// <summary>Candidates with equal priority are ordered by arrival.</summary>
    protected override bool BreaksTiesByNodeId => false;

    protected override bool SupportsLongerRenewal => false;

    protected override Task CrashServerAsync() => server.CrashAsync();

    protected override Task<EtcdStore> CreateStoreAsync() => Task.FromResult(EtcdHelpers.CreateStore(server));

    protected override async Task<int> CountWaitingAsync(string election) =>
        await EtcdHelpers.CountWaitingAsync(server, election);

    /// <summary>
    /// A waiter yields to a higher priority by leaving the queue and joining it again, and a release considers only
    /// the waiters in the queue.
    /// </summary>
    private protected override Task AfterHandoverAsync(string election, int waiters) => UntilWaiting(waiters, election);

    private Task WipeAsync() => server.RestartAsync(keepData: false);
}
