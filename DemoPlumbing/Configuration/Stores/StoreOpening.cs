using AspireElection.Stores.Etcd;
using AspireElection.Stores.Files;
using AspireElection.Stores.InProcess;
using AspireElection.Stores.Kubernetes;
using AspireElection.Stores.Postgres;
using AspireElection.Stores.Redis;
using AspireElection.Timing;
using Npgsql;
using StackExchange.Redis;

namespace AspireElection.DemoPlumbing.Stores;

/// <summary>
/// Creates the selected store for a process that only observes elections, and therefore does not call
/// <c>AddElection</c>.
/// </summary>
internal static class StoreOpening
{
    /// <summary>
    /// Creates the store with a dedicated client. An unavailable server neither fails nor delays this call; store
    /// calls fail until it is available.
    /// </summary>
    public static IElectionStore Open(this StoreChoice choice) => choice.Kind switch
    {
        "redis" => new LazyRedisStore(
            () => ConnectionMultiplexer.Connect(choice.Addresses.Redis!),
            client => new RedisStore(client),
            confirmByReplicas: 0),
        "postgres" => new PostgresStore(NpgsqlDataSource.Create(choice.Addresses.Postgres!), BootClock.Instance),
        "etcd" => new EtcdStore(choice.Addresses.Etcd!, BootClock.Instance),
        "kubernetes" => new KubernetesStore(choice.Cluster),
        "file" => new FileStore(choice.Folder, BootClock.Instance),
        "memory" => new InProcessStore(BootClock.Instance),
        var other => throw new InvalidOperationException($"Unknown store '{other}'."),
    };
}
