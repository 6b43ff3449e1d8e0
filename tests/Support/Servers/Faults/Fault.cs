namespace AspireElection.Tests.Faults;

/// <summary>A fault to inject into real processes, and the recovery that must follow.</summary>
/// <param name="Name">The name of the fault in test output.</param>
/// <param name="Stores">The stores to which the fault applies.</param>
/// <param name="Bound">
/// Returns the maximum recovery time for a store and lease duration, measured from the start time passed to
/// <see cref="FaultInjection"/>.
/// </param>
/// <param name="Run">
/// Injects the fault and waits for the expected recovery. The caller restores the rest of the cluster.
/// </param>
internal sealed record Fault(
    string Name, IReadOnlyList<string> Stores, Func<string, TimeSpan, TimeSpan> Bound, Func<FaultInjection, Task> Run)
{
    /// <summary>The stores that the demo worker supports.</summary>
    public static readonly string[] WorkerStores = ["redis", "postgres", "file", "etcd", "kubernetes", "quorum"];

    /// <summary>The servers of the SQL and blob stores that the tests start, and so can stop and freeze.</summary>
    public static readonly string[] RecordServers = ["mariadb", "mysql", "pgbouncer", "azurite"];

    /// <summary>Everything on which the SQL and blob stores run.</summary>
    public static readonly string[] RecordStores = [.. RecordServers, "sqlite", "sqlserver"];

    /// <summary>The stores whose server the tests start.</summary>
    public static readonly string[] ServerStores = ["redis", "postgres", "etcd", "kubernetes", .. RecordServers];

    /// <summary>The stores that the nodes reach through a proxy.</summary>
    public static readonly string[] ProxiedStores = [.. ServerStores, "sqlserver"];

    public static readonly string[] AllStores = [.. WorkerStores, .. RecordStores];

    /// <summary>
    /// Returns the maximum recovery time for a store. It is longer on etcd, which checks for expired leases only twice
    /// a second.
    /// </summary>
    public TimeSpan BoundOn(string store, TimeSpan lease) =>
        Bound(store, lease) is var bound && store == "etcd" && bound >= lease
            ? bound + RecoveryBounds.EtcdExpiryDelay
            : bound;

    /// <summary>Whether the fault deliberately loses data, so that a run-once job may run again.</summary>
    public bool LosesData { get; init; }

    /// <summary>
    /// Whether the check requires that the leader keeps its term until the fault ends it, or throughout. On a machine
    /// that may stall, such a fault needs a long lease duration.
    /// </summary>
    public bool NeedsStableTerm { get; init; }

    /// <summary>Whether the fault ends the leader's process.</summary>
    public bool KillsLeader { get; init; }

    /// <summary>
    /// How often the soak test picks this fault, relative to the others. Faults that change the leader quickly have a
    /// higher weight than slow ones.
    /// </summary>
    public int Weight { get; init; } = 1;
}
