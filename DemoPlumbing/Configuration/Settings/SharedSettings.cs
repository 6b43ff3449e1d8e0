namespace AspireElection.DemoPlumbing.Settings;

/// <summary>The store and HTTP settings that the worker and the election page application share.</summary>
internal static class SharedSettings
{
    public static readonly Setting Store = new("--store", "ELECTION_STORE", "file, unless a connection string is set",
        "the store: redis, postgres, etcd, kubernetes, file, quorum, or memory (single process only)");

    public static readonly Setting LockName = new("--lock-name", "LOCK_NAME", "leader-election-demo",
        "the election name, 1 to 128 characters of A-Z a-z 0-9 . _ -");

    public static readonly Setting LockDirectory = new(
        "--lock-dir",
        "LOCK_DIR",
        "a per-user folder in the temporary directory",
        "file store: the folder that holds the lease files");

    public static readonly Setting Peers = new("--peers", "PEERS", "none",
        "quorum: a comma-separated list of id=http://host:port, including this node");

    public static readonly Setting InitialLeader = new("--initial-leader", "INITIAL_LEADER", "none",
        "quorum: the comma-separated IDs of the peers that are initially eligible to campaign and vote");

    public static readonly Setting ClusterKey = new(null, "ELECTION_CLUSTER_KEY", "",
        "quorum: the secret that all peers share, at least 16 characters")
    { IsSecret = true };

    public static readonly Setting Kubeconfig = new(
        "--kubeconfig",
        "KUBECONFIG",
        "the pod's service account, otherwise ~/.kube/config",
        "kubernetes: the kubeconfig file with the cluster address and credentials");

    public static readonly Setting Namespace = new(
        "--namespace",
        "POD_NAMESPACE",
        "the pod's namespace, otherwise the kubeconfig's",
        "kubernetes: the namespace of the election's Lease");

    public static readonly Setting Port = new("--port", "PORT", "",
        "the loopback port to listen on, equivalent to --urls http://127.0.0.1:N");

    public static readonly Setting Urls = new("--urls", "ASPNETCORE_URLS", "http://127.0.0.1:0",
        "the URLs to listen on, such as http://127.0.0.1:8080; the bound address is printed");

    public static readonly Setting HttpPorts = new(null, "ASPNETCORE_HTTP_PORTS", "8080 in a container image",
        "the ports to listen on at all addresses, separated by ';'; overridden by --urls and ASPNETCORE_URLS");

    public static readonly Setting Database = new(null, "DATABASE_URL", "",
        "the PostgreSQL database, as a URI, libpq keywords (host=… user=…) or an Npgsql connection string")
    { IsSecret = true };

    public static readonly Setting Postgres = new(null, "ConnectionStrings__postgres", "",
        "the PostgreSQL connection string, as injected by Aspire; overrides DATABASE_URL")
    { IsSecret = true };

    public static readonly Setting Redis = new(null, "ConnectionStrings__redis", "",
        "the Redis connection string, as injected by Aspire")
    { IsSecret = true };

    public static readonly Setting Etcd = new(null, "ConnectionStrings__etcd", "",
        "the etcd connection string, as injected by Aspire: comma-separated http://host:2379 URLs, " +
        "optionally followed by ;Username=…;Password=…")
    { IsSecret = true };
}
