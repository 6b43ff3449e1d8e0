using AspireElection.Faults;
using AspireElection.Stores.Tests.Deployment;
using AspireElection.Stores.Tests.Etcd;
using AspireElection.Stores.Tests.Postgres;
using AspireElection.Stores.Tests.Upgrades;
using AspireElection.Workers;
using Xunit.Sdk;
using Xunit.v3;

[assembly: TestCollectionOrderer<AspireElection.Stores.Tests.Servers.LongestFirst>]

namespace AspireElection.Stores.Tests.Servers;

/// <summary>
/// Starts the longest test collections first. Started last, each would run alone for minutes at the end.
/// </summary>
public sealed class LongestFirst : ITestCollectionOrderer
{
    private static readonly string[] Longest =
    [
        nameof(ForwardRollingUpdateTests),
        nameof(BackwardRollingUpdateTests),
        SdkCommands.Name,
        nameof(Windows.WindowsTests),
        nameof(Partitions.OutboxTests),
        nameof(RecoveryTests),
        nameof(ProcessAndServerFaultsOnRedis),
        SharedKubernetes.Name,
        nameof(Kubernetes.KubernetesConformance),
        SharedPostgres.Name,
        nameof(WorkerOnServersTests),
        nameof(ServerFaultTests),
        nameof(ConnectionFaultsOnRedis),
        nameof(Partitions.PartitionStoreTests),
        nameof(EtcdConformance),
        nameof(UnresponsiveLeaderTests),
        nameof(RestartTests),
        nameof(FaultsOnPostgres),
        nameof(FaultsOnPgBouncer),
        nameof(FaultsOnMariaDb),
        nameof(FaultsOnQuorum),
        nameof(FaultsOnKubernetes),
        nameof(DeadLeaderTests),
        nameof(FaultsOnEtcd),
        nameof(FaultsOnSqlite),
        nameof(Redis.DisconnectedTests),
        nameof(TransitionsTests),
    ];

    public IReadOnlyCollection<T> OrderTestCollections<T>(IReadOnlyCollection<T> testCollections)
        where T : ITestCollection =>
        [
            .. testCollections.OrderBy(c =>
                Array.FindIndex(Longest, name => HasName(c, name)) is >= 0 and var index ? index : Longest.Length),
        ];

    /// <summary>The implicit collection of a class is named "Test collection for Namespace.Class (id: ...)".</summary>
    private static bool HasName(ITestCollection collection, string name) =>
        collection.TestCollectionDisplayName == name ||
        $"{collection.TestCollectionDisplayName} ".Contains($".{name} ", StringComparison.Ordinal);
}
