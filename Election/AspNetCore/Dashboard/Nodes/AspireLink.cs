using AspireElection.Hosting;

namespace AspireElection.Dashboard.Nodes;

/// <summary>Builds links to traces and logs in the Aspire dashboard.</summary>
/// <param name="dashboard">The address of the Aspire dashboard without the login token, or null for no links.</param>
/// <param name="workers">The resource name of the nodes in the AppHost, or null if it is unknown.</param>
internal sealed class AspireLink(Uri? dashboard, string? workers = null)
{
    private const string WorkersVariable = "ASPIRE_WORKER_RESOURCE";

    /// <summary>Ignores an address that is not an HTTP or HTTPS URL, or that has credentials or a token.</summary>
    public static AspireLink From(IConfiguration? configuration)
    {
        var isValid = Uri.TryCreate(configuration?[AppHostProtocol.DashboardVariable], UriKind.Absolute, out var uri)
            && uri is { Scheme: "http" or "https", UserInfo: "", Query: "", Fragment: "" };
        return new(isValid ? uri : null, configuration?[WorkersVariable] is { Length: > 0 } name ? name : null);
    }

    public string? Trace(string id) => Resolve($"/traces/detail/{id}");

    /// <summary>Returns the link to a node's traces, or null if the node is not an Aspire replica.</summary>
    public string? Traces(string node) => Build("traces", ResourceOf(node));

    /// <summary>Returns the link to a node's logs, or null if the node is not an Aspire replica.</summary>
    public string? Logs(string node) => Build("structuredlogs", ResourceOf(node));

    /// <summary>Returns the link to the traces of several nodes, or null if the workers' resource is unknown.</summary>
    public string? AllTraces(IEnumerable<string> nodes) => BuildForAll("traces", nodes);

    /// <summary>Returns the link to the logs of several nodes, or null if the workers' resource is unknown.</summary>
    public string? AllLogs(IEnumerable<string> nodes) => BuildForAll("structuredlogs", nodes);

    public string? JobTraces(string election, string job) => Resolve(AppHostProtocol.JobTracesLink(election, job));

    public string? JobLogs(string election, string job) => Resolve(AppHostProtocol.JobLogsLink(election, job));

    private string? Resolve(string path) => dashboard is null ? null : new Uri(dashboard, path).AbsoluteUri;

    /// <summary>Aspire has no page for a resource with replicas, so the link selects each of them.</summary>
    private string? BuildForAll(string page, IEnumerable<string> nodes)
    {
        var replicas = nodes.Select(ResourceOf).OfType<string>().Distinct().Order(StringComparer.Ordinal);
        var selection = QueryString.Create(replicas.Select(name => KeyValuePair.Create("resource", (string?)name)));
        return workers is null ? null : Resolve($"/{page}{selection}");
    }

    private string? Build(string page, string? resource) =>
        resource is null ? null : Resolve($"/{page}/resource/{Uri.EscapeDataString(resource)}");

    /// <summary>
    /// Returns a node's Aspire resource name, which for a replica is its node ID. Returns null for a manually started
    /// node, which is named after its host.
    /// </summary>
    private string? ResourceOf(string node) =>
        workers is not null && node.StartsWith($"{workers}-", StringComparison.Ordinal) ? node : null;
}
