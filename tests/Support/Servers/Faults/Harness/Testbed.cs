using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Faults.Harness;

/// <summary>
/// The store that hosts the election under test, together with the register: a fenced test resource to which leaders
/// write their fencing tokens.
/// </summary>
internal abstract class Testbed : IAsyncDisposable
{
    public const string Election = "faults";

    /// <summary>The name of the Redis testbed that fails over as soon as the leader's connection closes.</summary>
    public const string RedisWithFailoverOnDisconnect = "redis, FailoverOnDisconnect=true";

    /// <summary>The name of the testbed with a Redis primary and a replica that Sentinel monitors.</summary>
    public const string Sentinel = "redis with Sentinel";

    /// <summary>The name of the store in the fault table.</summary>
    public abstract string Store { get; }

    /// <summary>The value of <c>--store</c>.</summary>
    public virtual string WorkerStore => Store;

    /// <summary>The store's server, or null if it has none.</summary>
    public virtual IFaultableServer? Server => null;

    /// <summary>The loopback port to which the nodes' proxies connect, or null if the store has no server.</summary>
    public virtual int? Port => Server?.Port;

    /// <summary>How often the register is read.</summary>
    public virtual TimeSpan RegisterPollInterval => TimeSpan.FromMilliseconds(TimingBounds.Enforced ? 10 : 20);

    /// <summary>Whether failover starts as soon as the server sees the leader's connection close.</summary>
    public virtual bool FailsOverOnDisconnect => false;

    /// <summary>Whether the nodes have migrations, for which their start waits.</summary>
    public virtual bool HasMigrations => true;

    /// <param name="store">
    /// A value of <see cref="Store"/>, or the name of a variant such as <see cref="Sentinel"/>.
    /// </param>
    /// <param name="nodes">The number of nodes in the cluster.</param>
    public static Testbed Create(string store, int nodes = 3) => store switch
    {
        "redis" => new RedisTestbed(),
        RedisWithFailoverOnDisconnect => new RedisTestbed(failoverOnDisconnect: true),
        Sentinel => new SentinelTestbed(),
        "postgres" => new PostgresTestbed(),
        PostgresTestbed.WithFailoverOnDisconnect => new PostgresTestbed(failoverOnDisconnect: true),
        "etcd" => new EtcdTestbed(),
        "kubernetes" => new KubernetesTestbed(),
        "file" => new FileTestbed(),
        "quorum" => new QuorumTestbed(nodes),
        "mariadb" => new MySqlTestbed(store, new MariaDbServer()),
        "mysql" => new MySqlTestbed(store, new MySqlServer()),
        "pgbouncer" => new PgBouncerTestbed(),
        "sqlite" => new SqliteTestbed(),
        "sqlserver" => new SqlServerTestbed(),
        "azurite" => new AzuriteTestbed(),
        _ => throw new ArgumentException($"There is no testbed for the store '{store}'.", nameof(store)),
    };

    public abstract Task StartAsync();

    /// <summary>Additional command-line flags for each node.</summary>
    public virtual string Flags => string.Empty;

    /// <summary>
    /// Returns the environment variables (<c>NAME=value</c>) of a node that reaches its server on the given port, which
    /// is 0 if there is no server.
    /// </summary>
    public abstract IEnumerable<string> Variables(int port);

    /// <summary>Reads the latest fencing tokens that leaders wrote to the fenced test resource, oldest first.</summary>
    public abstract Task<IReadOnlyList<long>> ReadRegisterAsync();

    /// <summary>
    /// Whether an exception from reading the fenced test resource means that its server is unavailable.
    /// </summary>
    public abstract bool IsUnavailable(Exception exception);

    /// <summary>Whether that many followers wait for the lease. True if the testbed cannot observe them.</summary>
    public virtual Task<bool> AreFollowersWaitingAsync(int count) => Task.FromResult(true);

    /// <summary>Freezes a node's process, and returns the time at which it did so.</summary>
    public virtual Task<TimeSpan> FreezeAsync(NodeProcess process) => Task.FromResult(process.Freeze());

    /// <summary>Opens a store client for the test's own reads.</summary>
    public abstract Task<IElectionStore> OpenStoreAsync();

    public abstract ValueTask DisposeAsync();
}
