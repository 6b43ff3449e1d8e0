using AspireElection.Hosting;

namespace AspireElection.Resources;

/// <summary>Creates the links of the rows.</summary>
/// <param name="separatePage">The election page if no replica serves it, or null.</param>
/// <param name="findDashboard">Returns the URL of the Aspire dashboard, or null.</param>
internal sealed class RowLinks(Uri? separatePage, Func<string?> findDashboard)
{
    public IEnumerable<UrlSnapshot> ForElection(List<ReplicaReport> replicas)
    {
        if (FindPage(replicas) is { } page)
            yield return Link("Election page", page, sortOrder: 0);
    }

    /// <summary>A row's telemetry tabs are empty, because telemetry belongs to the replica that sent it.</summary>
    public IEnumerable<UrlSnapshot> ForJob(string election, string job, bool hasTraces, List<ReplicaReport> replicas)
    {
        if (FindPage(replicas) is { } page)
            yield return Link("Runs", $"{page.TrimEnd('/')}/{AppHostProtocol.JobPageLink(election, job)}", 2);

        if (findDashboard() is not { } dashboard)
            yield break;

        if (hasTraces)
            yield return Link("Traces of runs", dashboard + AppHostProtocol.JobTracesLink(election, job), 1);
        yield return Link("Logs of runs", dashboard + AppHostProtocol.JobLogsLink(election, job), 0);
    }

    /// <summary>The resource list shows only the link with the highest sort order, and the others on demand.</summary>
    private static UrlSnapshot Link(string text, string url, int sortOrder) =>
        new(Name: null, url, IsInternal: false) { DisplayProperties = new(text, sortOrder) };

    private string? FindPage(List<ReplicaReport> replicas) =>
        replicas.Select(replica => replica.Page?.AbsoluteUri).Min() ?? separatePage?.AbsoluteUri;
}
