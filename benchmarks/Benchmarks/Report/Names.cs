namespace AspireElection.Benchmarks.Report;

/// <summary>
/// The labels that make up a figure's name: the store, the library and the measurement. The names are also the keys in
/// <c>committed.json</c>.
/// </summary>
internal static class Names
{
    public const string Own = "AspireElection";
    public const string OwnCommitOnce = "AspireElection + CommitOnceAsync";
    public const string Lock = "DistributedLock";
    public const string MonitoredLock = "DistributedLock + HandleLostToken";
    public const string BareLock = "bare advisory lock";
    public const string GetLock = "bare GET_LOCK";
    public const string RedLock = "RedLock.net";
    public const string LeaderElector = "KubernetesClient";
    public const string Quartz = "Quartz";
    public const string Hangfire = "Hangfire";

    public const string Redis = "Redis";
    public const string Postgres = "PostgreSQL";
    public const string Job = "Job on PostgreSQL";
    public const string Kubernetes = "Kubernetes";
    public const string Etcd = "etcd";
    public const string Quorum = "quorum";
    public const string Files = "files";
    public const string MariaDb = "MariaDB";
    public const string Sqlite = "SQLite";
    public const string Azurite = "Azurite";

    public const string Resigned = "handover";
    public const string Killed = "failover";
    public const string KilledWithDisconnectFailover = "failover with `FailoverOnDisconnect`";
    public const string KilledOnSameMachine = "failover on the same machine";
    public const string KilledWithManyElections = "failover of 2,000 elections";
    public const string Requests = "idle follower's requests per minute";
    public const string StatementsOfOne = "statements per second, 3 nodes";
    public const string StatementsOfMany = "statements per second, 3 nodes with 100 elections";
    public const string StatementsPerNodeOfTen = "statements per second per node, 10 nodes";
    public const string StatementsPerNodeOfHundred = "statements per second per node, 100 nodes";
    public const string StatementsGrowth = "statements per node, ratio of 100 nodes to 10";
    public const string IsLeader = "reading IsLeader";

    /// <summary>
    /// Returns how many elections one process leads in the scale benchmark. A thousand would keep a Kubernetes API
    /// server busy.
    /// </summary>
    public static int ElectionCount(string store) => store == Kubernetes ? 20 : 1_000;

    public static string Processor(string store) => $"CPU time of {Numbers.Text(ElectionCount(store))} elections";

    public static string Memory(string store) => $"memory of {Numbers.Text(ElectionCount(store))} elections";

    public static string Of(string store, string library, string measurement) => $"{store}, {library}: {measurement}";
}
