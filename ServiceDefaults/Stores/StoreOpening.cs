using AspireElection.Stores.Etcd;
using AspireElection.Stores.Files;
using AspireElection.Stores.InProcess;
using AspireElection.Stores.Kubernetes;
using AspireElection.Stores.Postgres;
using AspireElection.Stores.Redis;
using AspireElection.Timing;
using Npgsql;
using StackExchange.Redis;

namespace AspireElection.ServiceDefaults.Stores;

/// <summary>
/// Creates the selected store. An unavailable server neither fails nor delays creation; store calls fail until it is
/// available.
/// </summary>
internal static class StoreOpening
{
    /// <summary>With a client of its own.</summary>
    public static IElectionStore Open(this StoreChoice choice) => choice.Open(
        () => ConnectionMultiplexer.Connect(choice.Addresses.Redis!),
        () => NpgsqlDataSource.Create(choice.Addresses.Postgres!));

    /// <summary>With the clients that the process has anyway.</summary>
    public static IElectionStore Open(this StoreChoice choice, Func<IConnectionMultiplexer> redis, Func<NpgsqlDataSource> postgres) => choice.Kind switch
    {
        "redis" => new LateRedisStore(redis, client => new RedisStore(client), confirmByReplicas: 0),
        "postgres" => new PostgresStore(postgres(), BootClock.Instance),
        "etcd" => new EtcdStore(choice.Addresses.Etcd!, BootClock.Instance),
        "kubernetes" => new KubernetesStore(choice.Cluster),
        "file" => new FileStore(choice.Folder, BootClock.Instance),
        "memory" => new InProcessStore(BootClock.Instance),
        var other => throw new InvalidOperationException($"There is no store '{other}'."),
    };
}
