using AspireElection.Stores.Tests.Servers;

namespace AspireElection.Faults.Harness;

/// <summary>Where an election of the tests lives, and the register beside it.</summary>
internal abstract class Ground : IAsyncDisposable
{
    public const string Election = "faults";

    /// <summary>Redis, where a leader ends with its connection.</summary>
    public const string Connected = "redis, leaders end with their connection";

    /// <summary>A Redis primary and a replica that Sentinel monitors.</summary>
    public const string Sentinel = "redis with Sentinel";

    /// <summary>Redis, PostgreSQL, etcd, Kubernetes, file or quorum, as <c>--store</c> calls it.</summary>
    public abstract string Store { get; }

    /// <summary>Null where there is none.</summary>
    public virtual IHarmedServer? Server => null;

    /// <summary>Whether the next one leads as soon as the server sees the leader's connection close.</summary>
    public virtual bool EndsWithConnection => false;

    /// <summary>Whether a successor waits one lease duration after the server has ended the leader's session.</summary>
    public virtual bool WaitsForExpiry => false;

    /// <summary>Whether run-once work of the worker's own, the migrations, has a database here.</summary>
    public virtual bool HasMigrations => false;

    /// <param name="store">As it is called in <see cref="Store"/>.</param>
    /// <param name="nodes">How many nodes there will be.</param>
    public static Ground Of(string store, int nodes = 3) => store switch
    {
        "redis" => new RedisGround(),
        Connected => new RedisGround(endsWithConnection: true),
        Sentinel => new SentinelGround(),
        "postgres" => new PostgresGround(),
        PostgresGround.WithoutFailoverOnDisconnect => new PostgresGround(failoverOnDisconnect: false),
        "etcd" => new EtcdGround(),
        "kubernetes" => new KubernetesGround(),
        "file" => new FileGround(),
        "quorum" => new QuorumGround(nodes),
        _ => throw new ArgumentException($"There is no ground '{store}'.", nameof(store)),
    };

    public abstract Task StartAsync();

    /// <summary>Flags of a node.</summary>
    public virtual string Flags => string.Empty;

    /// <summary>Variables of a node (<c>NAME=value</c>) whose server answers at a port; 0 where there is no server.</summary>
    public abstract IEnumerable<string> Variables(int port);

    /// <summary>Reads what was written into the register since the last look, oldest first.</summary>
    public abstract Task<IReadOnlyList<long>> ReadRegisterAsync();

    /// <summary>Whether reading the register failed because its place is away.</summary>
    public abstract bool IsAway(Exception exception);

    /// <summary>A store for the test's own looks.</summary>
    public abstract Task<IElectionStore> OpenStoreAsync();

    public abstract ValueTask DisposeAsync();
}
