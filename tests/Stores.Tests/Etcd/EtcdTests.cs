using System.Diagnostics;
using AspireElection.AppHost.Servers;
using AspireElection.Conformance;
using AspireElection.Stores.Etcd;
using AspireElection.Stores.Tests.Servers;
using AspireElection.Tests.Machine;
using AspireElection.Timing;
using AspireElection.Workers;

namespace AspireElection.Stores.Tests.Etcd;

/// <summary>The base class for test classes that each use a dedicated etcd server.</summary>
public abstract class EtcdTests(EtcdServer server) : StoreFacts, IClassFixture<EtcdServer>
{
    /// <summary>
    /// How late a lease may expire on an idle machine: etcd checks for expired leases twice a second.
    /// </summary>
    protected static readonly TimeSpan Lateness = TimeSpan.FromSeconds(1);

    private EtcdCalls? _admin;

    protected EtcdServer Server { get; } = server;

    internal EtcdCalls Admin => _admin ??= Calls(Server.ConnectionString);

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        _admin?.Dispose();
    }

    /// <summary>
    /// Starts <c>etcdctl elect</c> as an external candidate, which prints each leader's key and value. Without a value
    /// it only listens.
    /// </summary>
    internal WorkerProcess Foreign(string? value)
    {
        var found = Programs.Need("etcd", () => ServerExecutable.Find("etcdctl"));
        string[] arguments = ["--endpoints", Server.ConnectionString, "elect", .. value is null ? new[] { "--listen", Election } : [Election, value]];
        return new WorkerProcess(new ProcessStartInfo(found.Path, arguments), ["ETCDCTL_API=3"]);
    }

    internal static EtcdCalls Calls(string connectionString) => new(EtcdOptions.Parse(connectionString), BootClock.Instance);

    protected EtcdStore Store(string? connectionString = null) =>
        Keep(new EtcdStore(EtcdOptions.Parse(connectionString ?? Server.ConnectionString), Clock));

    internal Task<SeatLook> LookAsync() => EtcdFacts.LookAsync(Admin, Election);

    /// <summary>Waits until the queue has the given number of entries, including the leader's.</summary>
    protected Task UntilInLine(int count) => Until(async () => (await LookAsync()).Line.Count == count, $"the queue has {count} entries");

    /// <summary>Observes the election until a sighting matches the predicate.</summary>
    protected async Task<Sighting> SightedAsync(EtcdStore store, Func<Sighting, bool> fits)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(Ending);
        limit.CancelAfter(Bound);
        await foreach (var sighting in store.ObserveAsync(Election, limit.Token))
        {
            if (fits(sighting))
                return sighting;
        }

        throw new InvalidOperationException("The observation ended.");
    }

    protected static TimeSpan Between(long from, long to) => TimeSpan.FromSeconds((double)(to - from) / BootClock.Instance.TimestampFrequency);
}
