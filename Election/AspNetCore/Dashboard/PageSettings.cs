using AspireElection.AspNetCore;
using AspireElection.Dashboard.Access;
using AspireElection.Dashboard.Commands;
using AspireElection.Dashboard.Nodes;

namespace AspireElection.Dashboard;

/// <summary>What the election page shows, who has access to it, and which nodes it may query.</summary>
internal sealed class PageSettings
{
    /// <summary>The names of the environment variables that the election page mentions in its messages.</summary>
    public const string PageToken = "DASHBOARD_ADMIN_TOKEN", WorkersToken = "ELECTION_ADMIN_TOKEN", WorkerHosts =
        "DASHBOARD_WORKER_HOSTS", PageHosts = "DASHBOARD_HOSTS";

    /// <summary>The default of <see cref="CommandTimeout"/>.</summary>
    public static readonly TimeSpan DefaultCommandTimeout = TimeSpan.FromSeconds(3);

    /// <summary>The election names, in display order. There is at least one.</summary>
    public required IReadOnlyList<string> Elections { get; init; }

    /// <summary>Returns the kind of an election's store.</summary>
    public required Func<string, string> StoreKindOf { get; init; }

    /// <summary>Returns the location of an election's store, for display.</summary>
    public required Func<string, string> StoreLocationOf { get; init; }

    /// <summary>
    /// Returns this host's candidate in an election. Null if the election page runs as a standalone application.
    /// </summary>
    public Func<string, Candidate>? LocalCandidate { get; init; }

    /// <summary>Returns this host's candidate in an election, which may be an observer.</summary>
    public Candidate CandidateOf(string election) => LocalCandidate!(election);

    /// <summary>Whether an application serves the page. It then injects no faults, and offers only commands.</summary>
    public bool IsEmbedded => LocalCandidate is not null;

    /// <summary>The authorization policy that a user must satisfy to control <see cref="LocalCandidate"/>.</summary>
    public string? Policy { get; init; }

    /// <summary>
    /// Whether the page queries nodes for their version and store latency. The nodes of an application that embeds the
    /// page do not serve the endpoint that reports them.
    /// </summary>
    public bool QueriesNodes => !IsEmbedded;

    /// <summary>Whether the election page offers commands, which include the failover tests.</summary>
    public bool HasCommands => IsEmbedded ? Policy is not null : !IsPublic;

    /// <summary>The failover tests that the election page offers.</summary>
    public IReadOnlyList<CommandKind> FailoverTests => IsEmbedded ? [CommandKind.Resign] : CommandKind.Faults;

    /// <summary>The timeout for each HTTP request of a failover test or a job command.</summary>
    public TimeSpan CommandTimeout { get; init; } = DefaultCommandTimeout;

    /// <summary>
    /// Whether other machines can reach the standalone election page. If so, it has no failover tests and queries only
    /// the hosts in <see cref="AllowedWorkerHosts"/>.
    /// </summary>
    public bool IsPublic { get; init; }

    /// <summary>
    /// The hosts on which the election page may query workers. Loopback is also allowed unless other machines can reach
    /// the page.
    /// </summary>
    public HostList AllowedWorkerHosts { get; init; } = HostList.None;

    /// <summary>
    /// The two admin tokens that enable failover tests: the page's and the workers'. Either may be missing.
    /// </summary>
    public AdminTokens Admin { get; init; } = new(null, null);

    /// <summary>Builds the links to traces and logs in the Aspire dashboard.</summary>
    public AspireLink Aspire { get; init; } = new(null);

    /// <summary>Returns the command that starts the first node of an election, or null if there is none.</summary>
    public Func<string, string?> StartCommandOf { get; init; } = static _ => null;
}
