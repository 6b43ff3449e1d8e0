using System.Diagnostics;
using AspireElection.AppHost.Servers;
using AspireElection.Conformance;
using AspireElection.Stores.Etcd;
using AspireElection.Tests.Servers;
using AspireElection.Tests.Workers;
using AspireElection.Timing;

namespace AspireElection.Tests.Etcd;

/// <summary>The base class for test classes that each use a dedicated etcd server.</summary>
public abstract class EtcdTests(EtcdServer server) : StoreTestBase, IClassFixture<EtcdServer>
{
    /// <summary>
    /// How late a lease may expire on an idle machine: etcd checks for expired leases twice a second.
    /// </summary>
    protected static readonly TimeSpan MaxExpiryDelay = TimeSpan.FromSeconds(1);

    private EtcdClient? _admin;

    protected EtcdServer Server { get; } = server;

    internal EtcdClient Admin => _admin ??= CreateClient(Server.ConnectionString);

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        _admin?.Dispose();
    }

    /// <summary>
    /// Starts <c>etcdctl elect</c> as an external candidate, which prints each leader's key and value. Without a value
    /// it only listens.
    /// </summary>
    internal WorkerProcess StartEtcdctl(string? value)
    {
        var found = Programs.Require("etcd", () => ServerExecutable.Find("etcdctl"));
        string[] arguments =
        [
            "--endpoints",
            Server.ConnectionString,
            "elect",
            .. value is null ? new[] { "--listen", Election } : [Election, value],
        ];
        return new WorkerProcess(new ProcessStartInfo(found.Path, arguments), ["ETCDCTL_API=3"]);
    }

    internal static EtcdClient CreateClient(string connectionString) =>
        new(EtcdOptions.Parse(connectionString), BootClock.Instance);

    protected EtcdStore Store(string? connectionString = null) =>
        DisposeAfterTest(new EtcdStore(EtcdOptions.Parse(connectionString ?? Server.ConnectionString), Clock));

    internal Task<LeaseSnapshot> ReadSnapshotAsync() => EtcdHelpers.ReadSnapshotAsync(Admin, Election);

    /// <summary>Waits until the queue has the given number of entries, including the leader's.</summary>
    protected Task UntilQueueLength(int count) =>
        Until(async () => (await ReadSnapshotAsync()).Queue.Count == count, $"the queue has {count} entries");

    /// <summary>Observes the election until a reported leader state matches the predicate.</summary>
    protected async Task<Sighting> ObserveUntilAsync(EtcdStore store, Func<Sighting, bool> predicate)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(TestCancellation);
        timeout.CancelAfter(WaitTimeout);
        await foreach (var sighting in store.ObserveAsync(Election, timeout.Token))
        {
            if (predicate(sighting))
                return sighting;
        }

        throw new InvalidOperationException("The observation ended.");
    }

    protected static TimeSpan Between(long from, long to) =>
        TimeSpan.FromSeconds((double)(to - from) / BootClock.Instance.TimestampFrequency);
}
