namespace AspireElection.Dashboard.Nodes;

/// <summary>
/// Builds links to traces and logs in the Aspire dashboard, using these routes:
/// <c>/{page}/resource/{name}</c>, where the name of a replica includes its instance.
/// </summary>
/// <param name="dashboard">The address of the Aspire dashboard without the login token, or null for no links.</param>
/// <param name="workers">The resource name of the nodes in the AppHost, or null if it is unknown.</param>
internal sealed class AspireLink(Uri? dashboard, string? workers = null)
{
    /// <summary>Returns null unless the text is an HTTP or HTTPS URL without credentials or a token.</summary>
    public static Uri? ParseAddress(string? text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var uri) &&
        uri is { Scheme: "http" or "https", UserInfo: "", Query: "", Fragment: "" }
            ? uri
            : null;

    public string? Trace(string id) =>
        dashboard is null ? null : new Uri(dashboard, $"/traces/detail/{id}").AbsoluteUri;

    /// <summary>Returns the link to a node's traces, or null if the node is not an Aspire replica.</summary>
    public string? Traces(string node) => Build("traces", ResourceOf(node));

    /// <summary>Returns the link to a node's logs, or null if the node is not an Aspire replica.</summary>
    public string? Logs(string node) => Build("structuredlogs", ResourceOf(node));

    /// <summary>The link to the traces of all workers.</summary>
    public string? AllTraces => Build("traces", workers);

    /// <summary>The link to the logs of all workers.</summary>
    public string? AllLogs => Build("structuredlogs", workers);

    private string? Build(string page, string? resource) =>
        dashboard is null || resource is null
            ? null
            : new Uri(dashboard, $"/{page}/resource/{Uri.EscapeDataString(resource)}").AbsoluteUri;

    /// <summary>
    /// Returns a node's Aspire resource name, which for a replica is its node ID. Returns null for a manually started
    /// node, which is named after its host.
    /// </summary>
    private string? ResourceOf(string node) =>
        workers is not null && node.StartsWith($"{workers}-", StringComparison.Ordinal) ? node : null;
}
