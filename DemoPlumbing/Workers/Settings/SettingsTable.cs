using AspireElection.DemoPlumbing.Settings;

namespace AspireElection.Workers.Settings;

/// <summary>
/// All settings of the worker. Parsing and <c>--help</c> use this table, and a test compares the docs with it.
/// </summary>
internal static class SettingsTable
{
    public static readonly Setting NodeId = new(
        "--node-id",
        "NODE_ID",
        "the host name; worker-1, worker-2 and so on under Aspire",
        "the ID of this node, 1 to 128 characters of A-Z a-z 0-9 . _ -");

    public static readonly Setting Priority =
        new("--priority", "NODE_PRIORITY", "0", "an integer; the node with the highest priority becomes the leader");

    public static readonly Setting LeaseDuration = new("--lease-duration", "LEASE_DURATION", "10s",
        "how long an unresponsive leader keeps its lease, at least 100ms");

    public static readonly Setting RenewPeriod = new("--renew-period", "RENEW_PERIOD", "a third of the lease duration",
        "how often the leader renews its lease, at most (lease duration - margin) / 2");

    public static readonly Setting Margin = new("--margin", "LEASE_MARGIN", "a tenth of the lease duration",
        "how long before its lease expires the leader steps down, less than the lease duration");

    public static readonly Setting DrainLimit = new("--drain-limit", "DRAIN_LIMIT", "4s",
        "how long jobs may take to stop when the leader resigns");

    public static readonly Setting RetryPeriod = new(
        "--retry-period",
        "RETRY_PERIOD",
        "a fifth of the lease duration, at most 2s",
        "how often a follower polls if the store cannot notify it, less than the lease duration");

    public static readonly Setting NodeTimeout = new("--node-timeout", "NODE_TIMEOUT", "three lease durations",
        "how long an unresponsive member stays listed, more than the lease duration");

    public static readonly Setting DataDirectory = new("--data-dir", "DATA_DIR", "a subfolder of the lock directory",
        "quorum: the folder that stores the term, vote and log");

    public static readonly Setting Observer = new("--observer", "OBSERVER", "false",
        "true: observe the election without campaigning");

    public static readonly Setting ReplaceDead = new("--replace-dead", "REPLACE_DEAD", "true",
        "true: replace a leader on this machine as soon as its process exits; false: wait for its lease to expire");

    public static readonly Setting ReplaceDisconnected = new(
        "--replace-disconnected",
        "REPLACE_DISCONNECTED",
        "false",
        "on Redis and PostgreSQL, true: replace a leader when its connection closes; false: " +
        "wait for its lease to expire");

    public static readonly Setting StatusLine = new("--status-line", "STATUS_LINE", "true in a terminal",
        "true: print a status line every second");

    public static readonly Setting Address = new(
        "--address",
        "NODE_ADDRESS",
        "the listening address, or the host's IP address for a wildcard binding",
        "the address that this node advertises: host, host:port or http://host:port");

    public static readonly Setting Hosts = new("--hosts", "NODE_HOSTS", "",
        "additional comma-separated host names that may be used to query this node, such as *.example.org; " +
        "IP addresses and names without a dot are always allowed");

    public static readonly Setting AdminToken = new(null, "ELECTION_ADMIN_TOKEN", "",
        "enables the HTTP endpoints for failover tests, at least 16 characters")
    { IsSecret = true };

    public static readonly Setting Sqlite = new(null, "ConnectionStrings__sqlite", "",
        "the SQLite database that holds the products instead of PostgreSQL, such as Data Source=products.db")
    { IsSecret = true };

    public static readonly IReadOnlyList<Setting> All =
    [
        SharedSettings.Store, NodeId, SharedSettings.LockName, Priority, LeaseDuration, RenewPeriod, Margin, DrainLimit,
        RetryPeriod, NodeTimeout, SharedSettings.LockDirectory, SharedSettings.Peers, DataDirectory, Observer,
        ReplaceDead, ReplaceDisconnected,
        SharedSettings.InitialLeader, StatusLine, SharedSettings.Port, SharedSettings.Urls, SharedSettings.HttpPorts,
        Address, Hosts, SharedSettings.Database, SharedSettings.Redis, SharedSettings.Postgres, Sqlite,
        SharedSettings.Etcd, SharedSettings.Kubeconfig, SharedSettings.Namespace, SharedSettings.ClusterKey, AdminToken,
    ];

    public static readonly SettingFlags CommandLine = new(
        "Workers",
        "Runs one node of an election. A flag overrides the environment variable that is shown as its value, which " +
        "overrides appsettings.json. Durations: 500ms, 15s, 1m or hh:mm:ss.",
        All);
}
