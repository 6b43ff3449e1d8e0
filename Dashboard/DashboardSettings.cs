using AspireElection.AspNetCore;
using AspireElection.AspNetCore.Admin;
using AspireElection.Dashboard.Drills;
using AspireElection.Dashboard.Nodes;
using AspireElection.ServiceDefaults.Settings;
using AspireElection.ServiceDefaults.Stores;

namespace AspireElection.Dashboard;

/// <summary>What the dashboard looks at, and where it is seen itself.</summary>
/// <param name="Store">Where the elections live.</param>
/// <param name="Elections">Their names, in the order in which they are shown; at least one.</param>
/// <param name="Urls">Where it listens, <c>;</c> separated.</param>
internal sealed record DashboardSettings(StoreChoice Store, IReadOnlyList<string> Elections, string Urls)
{
    private const int MostElections = 50;

    /// <summary>What the admin link carries.</summary>
    public static readonly Setting PageToken = new(null, PageSettings.PageToken, "",
        "opens the page's drills to whoever has it, at least 16 characters; with ELECTION_ADMIN_TOKEN")
    { Secret = true };

    /// <summary>The workers' own.</summary>
    public static readonly Setting WorkersToken = new(null, PageSettings.WorkersToken, "",
        "what the workers ask for before they run a drill, the same as theirs")
    { Secret = true };

    /// <summary>What lives in the memory of a worker is not to be seen from here.</summary>
    private static readonly string[] s_stores = ["redis", "postgres", "etcd", "kubernetes", "file", "quorum"];

    private static readonly Setting s_elections = SharedSettings.LockName with
    {
        Meaning = "names of elections, each 1 to 128 characters of A-Z a-z 0-9 . _ -, several separated by commas",
    };

    /// <summary>Where the links to traces and logs lead.</summary>
    private static readonly Setting s_aspire = new(null, "ASPIRE_DASHBOARD_LINK", "",
        "address of the Aspire dashboard, without a token: nodes link to their traces and logs there");

    /// <summary>Where nodes may be asked that are not on this machine.</summary>
    public static readonly Setting WorkerHosts = new("--worker-hosts", PageSettings.WorkerHosts, "none",
        "hosts at which the page may ask workers for version and round trip: names, *.example.org, addresses or ranges such as 10.0.0.0/8, comma separated");

    /// <summary>Under which names others know the page.</summary>
    public static readonly Setting PageHosts = new("--page-hosts", PageSettings.PageHosts, "localhost",
        "names under which the page is reached, such as elections.example.org, comma separated; addresses always work");

    private static readonly Setting[] s_known =
    [
        SharedSettings.Store, s_elections, SharedSettings.LockDirectory, SharedSettings.Port, SharedSettings.Urls, SharedSettings.HttpPorts,
        PageHosts, WorkerHosts,
        SharedSettings.Peers, SharedSettings.InitialLeader, SharedSettings.ClusterKey, SharedSettings.Database, SharedSettings.Redis, SharedSettings.Postgres, SharedSettings.Etcd,
        SharedSettings.Kubeconfig, SharedSettings.Namespace,
        PageToken, WorkersToken, s_aspire,
    ];

    /// <summary>Whether others than the users of this machine may reach the page: then it has no drills, and no token.</summary>
    public bool IsPublic { get; private init; }

    /// <summary>Under which names the page is reached, besides <c>localhost</c>.</summary>
    public HostList Hosts { get; private init; } = HostList.None;

    /// <summary>Which nodes may be asked; those of this machine as well, unless the page is public.</summary>
    public HostList Asked { get; private init; } = HostList.None;

    /// <summary>What opens the drills, as far as it was given.</summary>
    public AdminTokens Admin { get; private init; } = new(null, null);

    /// <summary>Links to traces and logs, where they are known.</summary>
    public AspireLink Aspire { get; private init; } = new(null);

    /// <summary>The setting that said where to listen, for the line that says that it cannot.</summary>
    public string UrlsSource { get; private init; } = "";

    /// <summary>With the quorum store; else null.</summary>
    public QuorumPeers? Quorum { get; private init; }

    /// <summary>Opens the store; neither waits nor fails because it is away.</summary>
    public IElectionStore Open() => Quorum?.Watch() ?? Store.Open();

    /// <summary>What the page needs to know of them.</summary>
    public PageSettings ToPage() => new()
    {
        Elections = Elections,
        KindOf = _ => Store.Kind,
        PlaceOf = _ => Store.Place,
        IsPublic = IsPublic,
        Asked = Asked,
        Admin = Admin,
        Aspire = Aspire,
        HowToStart = election => StartCommand.Of(this, election),
    };

    /// <summary>The answer to <c>--help</c>.</summary>
    public static string Help => $"A page that shows elections. Flags win over environment variables.\n\n{Setting.Lines(s_known)}\n";

    /// <summary>Reads flags and environment; null when <paramref name="problems"/> were found or help was asked for.</summary>
    public static DashboardSettings? Read(string[] args, Func<string, string?> environment, List<string> problems)
    {
        // A PORT of the shell is that of a worker: two programs cannot listen on one.
        var given = GivenValues.Read(
            s_known, args, name => name == SharedSettings.Port.Variable ? null : environment(name), _ => null, problems);
        if (given.Help)
        {
            problems.Clear();
            return null;
        }

        var elections = (given[s_elections]?.Text ?? s_elections.Default)
            .Split(',', StringSplitOptions.TrimEntries).Distinct(StringComparer.Ordinal).ToList();
        var source = given[s_elections]?.Source;
        foreach (var election in elections.Where(e => !ElectionOptionsValidator.IsName(e)))
            problems.Add($"{source} is '{election}'; allowed: {s_elections.Meaning}");
        if (elections.Count > MostElections)
            problems.Add($"{source} names {elections.Count} elections; allowed: at most {MostElections}");
        var (urls, urlsSource) = ListenUrls.Read(given, problems);
        var hosts = Hosts(PageHosts);
        var asked = Hosts(WorkerHosts);
        var store = StoreChoice.Read(given, s_stores, problems);
        var quorum = QuorumPeers.Read(given, store.Kind, problems);
        var admin = new AdminTokens(Token(PageToken), Token(WorkersToken));
        // Behind a proxy it listens on loopback, and is reached from elsewhere by the proxy's name.
        var isPublic = !urls.Split(';').All(HostList.IsLoopbackUrl) || !hosts.IsThisMachine;
        var aspire = Link(given[s_aspire]);
        return problems.Count == 0
            ? new DashboardSettings(store, elections, urls)
            {
                UrlsSource = urlsSource,
                Quorum = quorum,
                IsPublic = isPublic,
                Hosts = hosts,
                Asked = asked,
                Admin = isPublic ? new AdminTokens(null, null) : admin,
                Aspire = new AspireLink(aspire),
            }
            : null;

        HostList Hosts(Setting setting)
        {
            if (given[setting] is not { } value)
                return HostList.None;
            if (HostList.Parse(value.Text) is { } list)
                return list;
            problems.Add($"{value.Source} is '{value.Text}'; allowed: {HostList.Allowed}");
            return HostList.None;
        }

        Uri? Link(GivenValue? value)
        {
            if (value is null)
                return null;
            if (Uri.TryCreate(value.Text, UriKind.Absolute, out var uri) && uri is { Scheme: "http" or "https", UserInfo: "", Query: "", Fragment: "" })
                return uri;
            problems.Add($"{value.Source} is no address; allowed: such as http://localhost:15080, without a token");
            return null;
        }

        string? Token(Setting setting)
        {
            if (given[setting] is { } token && AdminTokenRule.Problem(token.Source, token.Text, setting == WorkersToken) is { } problem)
                problems.Add(problem);
            return given[setting]?.Text;
        }
    }
}
