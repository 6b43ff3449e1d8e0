namespace AspireElection.Benchmarks.Report;

/// <summary>How a figure is called: by where somebody elects, who that is, and what happens.</summary>
internal static class Names
{
    public const string Own = "AspireElection";
    public const string Lock = "DistributedLock";
    public const string ToldLock = "DistributedLock, told of a loss";
    public const string BareLock = "a bare advisory lock";
    public const string RedLock = "RedLock.net";
    public const string LeaderElector = "KubernetesClient";
    public const string Quartz = "Quartz";
    public const string Hangfire = "Hangfire";
    public const string EmptyWeb = "an empty web application";
    public const string WebWithClient = "the same with a Redis client";

    public const string Redis = "Redis";
    public const string Postgres = "PostgreSQL";
    public const string Job = "A job on PostgreSQL";
    public const string Kubernetes = "Kubernetes";
    public const string Worker = "An idle worker on Redis";
    public const string Etcd = "etcd";
    public const string Quorum = "quorum";
    public const string Files = "files";

    public const string Resigned = "leader resigns: the next one leads after";
    public const string Killed = "leader killed: the next one leads after";
    public const string KilledConnected = "… with `ReplacesDisconnectedAtOnce`";
    public const string KilledNear = "… all on one machine";
    public const string KilledOfMany = "2,000 elections of a killed process: all led again after";
    public const string Requests = "idle follower: requests in a minute";
    public const string IsLeader = "to ask whether one leads";

    /// <summary>How many elections one process leads there. A thousand would keep an API server busy.</summary>
    public static int ManyOn(string store) => store == Kubernetes ? 20 : 1_000;

    public static string Processor(string store) => $"{Numbers.Text(ManyOn(store))} elections: processor time";

    public static string Memory(string store) => $"{Numbers.Text(ManyOn(store))} elections: memory";

    public static string IdleProcessor(Role role) => $"idle {role.ToString().ToLowerInvariant()}: processor time";

    public static string WakeUps(Role role) => $"idle {role.ToString().ToLowerInvariant()}: wake-ups in a second";

    public static string Of(string store, string who, string what) => $"{store}, {who}: {what}";
}
