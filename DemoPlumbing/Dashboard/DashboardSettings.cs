using AspireElection.AspNetCore;
using AspireElection.AspNetCore.Admin;
using AspireElection.Dashboard.Access;
using AspireElection.Dashboard.Nodes;
using AspireElection.DemoPlumbing;
using AspireElection.DemoPlumbing.Settings;
using AspireElection.DemoPlumbing.Stores;

namespace AspireElection.Dashboard;

/// <summary>The settings of the standalone election page: which elections it shows and where it listens.</summary>
/// <param name="Store">The store of the elections.</param>
/// <param name="Elections">The election names, in display order. There is at least one.</param>
/// <param name="Urls">The URLs to listen on, separated by <c>;</c>.</param>
internal sealed record DashboardSettings(StoreChoice Store, IReadOnlyList<string> Elections, string Urls)
{
    private const int MaxElections = 50;

    /// <summary>The setting for the token in the election page's admin link.</summary>
    public static readonly Setting PageToken = new(null, PageSettings.PageToken, "",
        "token of the admin link, at least 16 characters; with ELECTION_ADMIN_TOKEN, it unlocks failover tests; " +
        "if other machines can reach the page, it only admits readers")
    { IsSecret = true };

    /// <summary>The admin token of the workers.</summary>
    public static readonly Setting WorkersToken = new(null, PageSettings.WorkersToken, "",
        "admin token of the workers, which authorizes failover tests; must match the value set on the workers")
    { IsSecret = true };

    public static readonly Setting UsedLinks = new(null, "DASHBOARD_USED_LINKS", "in the user's application data",
        "folder that records used admin links, so that a restart does not accept them again; or none");

    /// <summary>
    /// The stores that the standalone election page supports. The memory store is excluded because another process
    /// cannot read it.
    /// </summary>
    private static readonly string[] s_stores = ["redis", "postgres", "etcd", "kubernetes", "file", "quorum"];

    private static readonly Setting s_elections = SharedSettings.LockName with
    {
        Description = "comma-separated election names, each 1 to 128 characters of A-Z a-z 0-9 . _ -",
    };

    /// <summary>
    /// The setting for the Aspire dashboard's address, which is the base of the links to traces and logs.
    /// </summary>
    private static readonly Setting s_aspire = new(null, "ASPIRE_DASHBOARD_LINK", "",
        "URL of the Aspire dashboard, without a token; used to link each node to its traces and logs");

    private static readonly Setting s_workerResource = new(null, "ASPIRE_WORKER_RESOURCE", "worker",
        "name of the workers' resource in the Aspire dashboard");

    /// <summary>The remote hosts on which the election page may query workers.</summary>
    public static readonly Setting WorkerHosts = new("--worker-hosts", PageSettings.WorkerHosts, "none",
        "hosts on which the page may query workers for their version and store latency: comma-separated names, " +
        "*.example.org, IP addresses or ranges such as 10.0.0.0/8");

    /// <summary>The host names that the election page accepts in requests.</summary>
    public static readonly Setting PageHosts = new("--page-hosts", PageSettings.PageHosts, "localhost",
        "comma-separated host names that the page accepts, such as elections.example.org; " +
        "IP addresses are always accepted");

    private static readonly Setting[] s_all =
    [
        SharedSettings.Store, s_elections, SharedSettings.LockDirectory, SharedSettings.Port, SharedSettings.Urls,
        SharedSettings.HttpPorts,
        PageHosts, WorkerHosts,
        SharedSettings.Peers, SharedSettings.InitialLeader, SharedSettings.ClusterKey, SharedSettings.Database,
        SharedSettings.Redis, SharedSettings.Postgres, SharedSettings.Etcd,
        SharedSettings.Kubeconfig, SharedSettings.Namespace,
        PageToken, WorkersToken, UsedLinks, s_aspire, s_workerResource,
    ];

    public static readonly SettingFlags CommandLine = new(
        "Dashboard",
        "Serves the election page. A flag overrides the environment variable that is shown as its value.",
        s_all);

    /// <summary>The first election that a flag or variable names, or null.</summary>
    public string? GivenElection { get; private init; }

    /// <summary>
    /// Whether other machines can reach the election page. If so, failover tests are disabled, and the admin link only
    /// admits readers.
    /// </summary>
    public bool IsPublic { get; private init; }

    /// <summary>The host names that the election page accepts in addition to <c>localhost</c>.</summary>
    public HostList Hosts { get; private init; } = HostList.None;

    /// <summary>
    /// The hosts on which the election page may query workers. Loopback is also allowed unless other machines can reach
    /// the page.
    /// </summary>
    public HostList AllowedWorkerHosts { get; private init; } = HostList.None;

    /// <summary>
    /// The two admin tokens that enable failover tests: the page's and the workers'. Either may be missing.
    /// </summary>
    public AdminTokens Admin { get; init; } = new(null, null);

    /// <summary>The folder that records used admin links, or null if each start gets a new token.</summary>
    public string? UsedLinksFolder { get; private init; }

    /// <summary>Builds the links to traces and logs in the Aspire dashboard.</summary>
    public AspireLink Aspire { get; private init; } = new(null);

    /// <inheritdoc cref="PageSettings.CommandTimeout"/>
    public TimeSpan CommandTimeout { get; init; } = PageSettings.DefaultCommandTimeout;

    /// <summary>The flag or variable that supplied <see cref="Urls"/>, named in the error if binding fails.</summary>
    public string UrlsSource { get; private init; } = "";

    /// <summary>The peers of the quorum store, or null for any other store.</summary>
    public QuorumPeers? Quorum { get; private init; }

    /// <summary>Opens the store. Does not block or throw if the store is unavailable.</summary>
    public IElectionStore Open() => Quorum?.CreateReadOnlyStore() ?? Store.Open();

    /// <summary>
    /// Converts the standalone application's settings to the settings of the library's election page.
    /// </summary>
    public PageSettings ToPageSettings() => new()
    {
        Elections = Elections,
        StoreKindOf = _ => Store.Kind,
        StoreLocationOf = _ => Store.Description,
        IsPublic = IsPublic,
        AllowedWorkerHosts = AllowedWorkerHosts,
        Admin = Admin,
        Aspire = Aspire,
        CommandTimeout = CommandTimeout,
        StartCommandOf = election => StartCommand.For(this, election),
    };

    /// <summary>
    /// Reads the flags and environment variables. Returns null if help was requested or if a setting is invalid, in
    /// which case the errors are added to <paramref name="problems"/>.
    /// </summary>
    public static DashboardSettings? Read(string[] args, Func<string, string?> environment, List<string> problems)
    {
        // The election page ignores PORT: if the shell sets it, it is meant for a worker, and two processes cannot
        // share a port.
        var given = SettingValues.Read(
            CommandLine,
            args,
            name => name == SharedSettings.Port.Variable ? null : environment(name),
            _ => null,
            problems);
        if (given.Help)
        {
            problems.Clear();
            return null;
        }

        var elections = (given[s_elections]?.Text ?? s_elections.Default)
            .Split(',', StringSplitOptions.TrimEntries).Distinct(StringComparer.Ordinal).ToList();
        var source = given[s_elections]?.Source;
        foreach (var election in elections.Where(e => !ElectionOptionsValidator.IsName(e)))
            problems.Add($"{source} is '{Flags.Redact(election)}'; allowed: {s_elections.Description}");
        if (elections.Count > MaxElections)
            problems.Add($"{source} names {elections.Count} elections; allowed: at most {MaxElections}");
        var (urls, urlsSource) = ListenUrls.Read(given, problems);
        var hosts = ReadHosts(PageHosts);
        var workerHosts = ReadHosts(WorkerHosts);
        var store = StoreChoice.Read(given, s_stores, problems);
        var quorum = QuorumPeers.Read(given, store.Kind, problems);
        var admin = new AdminTokens(ReadToken(PageToken), ReadToken(WorkersToken));
        // Behind a reverse proxy the page listens on loopback, but other machines reach it by the proxy's host name.
        var isPublic = !urls.Split(';').All(HostList.IsLoopbackUrl) || !hosts.IsLoopbackOnly;
        var aspire = ReadUrl(given[s_aspire]);
        return problems.Count == 0
            ? new DashboardSettings(store, elections, urls)
            {
                UrlsSource = urlsSource,
                Quorum = quorum,
                IsPublic = isPublic,
                Hosts = hosts,
                AllowedWorkerHosts = workerHosts,
                Admin = isPublic ? new AdminTokens(null, null) { Reader = admin.Page } : admin,
                UsedLinksFolder = FindUsedLinksFolder(given[UsedLinks]?.Text),
                Aspire = new AspireLink(aspire, given[s_workerResource]?.Text ?? s_workerResource.Default),
                GivenElection = source is null ? null : elections[0],
            }
            : null;

        HostList ReadHosts(Setting setting)
        {
            if (given[setting] is not { } value)
                return HostList.None;
            if (HostList.Parse(value.Text) is { } list)
                return list;
            problems.Add($"{value.Source} is '{value.Shown}'; allowed: {HostList.Allowed}");
            return HostList.None;
        }

        Uri? ReadUrl(SettingValue? value)
        {
            if (value is null)
                return null;
            if (AspireLink.ParseAddress(value.Text) is { } uri)
                return uri;
            problems.Add(
                $"{value.Source} is not a valid URL; allowed: an HTTP or HTTPS URL without a token, " +
                "such as http://localhost:15080");
            return null;
        }

        string? ReadToken(Setting setting)
        {
            if (given[setting] is { } token &&
                AdminTokenRule.Validate(token.Source, token.Text, setting == WorkersToken) is { } problem)
                problems.Add(problem);
            return given[setting]?.Text;
        }
    }

    private static string? FindUsedLinksFolder(string? given)
    {
        if (given is not null)
            return given == "none" ? null : given;

        var data = Environment.GetFolderPath(
            Environment.SpecialFolder.LocalApplicationData, Environment.SpecialFolderOption.DoNotVerify);
        return Path.Combine(data, "aspire-election", "used-links");
    }
}
