namespace AspireElection.DemoPlumbing;

/// <summary>A flag and a variable of the demo.</summary>
/// <param name="Flag">The flag, or null. Secrets have none, because every user can read a process's arguments.</param>
/// <param name="Variable">The environment variable, which is also the key in appsettings.json.</param>
/// <param name="Description">The text for <c>--help</c>.</param>
/// <param name="Option">The election option for which this is an alias, or null.</param>
internal sealed record Setting(string? Flag, string Variable, string Description, string? Option = null)
{
    private static readonly Setting[] Shared =
    [
        new("--store", "ELECTION_STORE", "the store; by default the one with a connection string, or else file"),
        new("--lock-name", "LOCK_NAME", "the election's name; leader-election-demo by default"),
        Alias("--lease-duration", "LEASE_DURATION", nameof(ElectionOptions.LeaseDuration)),
        Alias("--node-timeout", "NODE_TIMEOUT", nameof(ElectionOptions.NodeTimeout)),
        new("--port", "PORT", "a loopback port; any free one by default"),
        new("--urls", "ASPNETCORE_URLS", "the addresses to listen on, such as http://127.0.0.1:8080"),
        new("--lock-dir", "LOCK_DIR", "file store: its folder"),
        new("--kubeconfig", "KUBECONFIG", "Kubernetes: the kubeconfig file"),
        new("--namespace", "POD_NAMESPACE", "Kubernetes: the namespace of the Lease"),
        new(null, "ASPNETCORE_HTTP_PORTS", "ports to listen on, on every address"),
        new(null, "DATABASE_URL", "PostgreSQL: a URI, keywords or a connection string"),
        new(null, "ConnectionStrings__postgres", "overrides DATABASE_URL"),
        new(null, "ConnectionStrings__redis", "Redis"),
        new(null, "ConnectionStrings__etcd", "etcd"),
        new(null, "ELECTION_ADMIN_TOKEN", "enables the failover tests; at least 16 characters"),
        new(null, "DASHBOARD_ADMIN_TOKEN", "the token of the page's admin link; at least 16 characters"),
    ];

    public static readonly IReadOnlyList<Setting> OfWorker =
    [
        .. Shared,
        Alias("--node-id", "NODE_ID", nameof(ElectionOptions.NodeId)),
        Alias("--priority", "NODE_PRIORITY", nameof(ElectionOptions.Priority)),
        Alias("--renew-period", "RENEW_PERIOD", nameof(ElectionOptions.RenewPeriod)),
        Alias("--margin", "LEASE_MARGIN", nameof(ElectionOptions.Margin)),
        Alias("--drain-limit", "DRAIN_LIMIT", nameof(ElectionOptions.DrainLimit)),
        Alias("--retry-period", "RETRY_PERIOD", nameof(ElectionOptions.RetryPeriod)),
        Alias("--observer", "OBSERVER", nameof(ElectionOptions.Observer)),
        Alias("--replace-dead", "REPLACE_DEAD", nameof(ElectionOptions.FailoverOnProcessExit)),
        Alias("--replace-disconnected", "REPLACE_DISCONNECTED", nameof(ElectionOptions.FailoverOnDisconnect)),
        new("--status-line", "STATUS_LINE", "true prints the role every second; true in a terminal"),
        new("--address", "NODE_ADDRESS", "how other nodes reach this one: host, host:port or a URL"),
        new("--hosts", "NODE_HOSTS", "further comma-separated host names of this node, such as *.example.org"),
        new("--peers", "PEERS", "quorum: comma-separated id=http://host:port, including this node"),
        new("--data-dir", "DATA_DIR", "quorum: the data folder; inside --lock-dir by default"),
        new("--initial-leader", "INITIAL_LEADER", "quorum: the comma-separated peers that may lead and vote at first"),
        new(null, "ELECTION_CLUSTER_KEY", "quorum: the secret that all peers share; at least 16 characters"),
        new(null, "ConnectionStrings__sqlite", "SQLite, which then holds the products instead of PostgreSQL"),
    ];

    public static readonly IReadOnlyList<Setting> OfPage =
    [
        .. Shared,
        new("--page-hosts", "DASHBOARD_HOSTS", "the page's comma-separated host names other than localhost"),
        new(null, "ASPIRE_DASHBOARD_LINK", "the Aspire dashboard, for links to traces and logs"),
        new(null, "ASPIRE_WORKER_RESOURCE", "the workers' resource name in those links; worker by default"),
    ];

    /// <summary>The key under which the host's configuration has the variable.</summary>
    public string Key =>
        Variable.Replace("ASPNETCORE_", "", StringComparison.Ordinal).Replace("__", ":", StringComparison.Ordinal);

    private static Setting Alias(string flag, string variable, string option) =>
        new(flag, variable, $"the election option {option}", option);
}
