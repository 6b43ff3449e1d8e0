namespace AspireElection.AppHost;

/// <summary>
/// Prints each change of leader, and once what to try. It reads the rows that <c>WithElection</c> publishes.
/// </summary>
internal sealed class ElectionLines(DotnetProjectResource worker, IResource page)
{
    private const string CacheJob = "cache-warming";

    private readonly Dictionary<string, string?> _leaders = [];
    private string? _cacheSummary;
    private bool _hasPrintedReady;

    /// <param name="change">An update of any resource.</param>
    /// <param name="printedAddresses">The resources whose addresses are on the console.</param>
    public void Print(ResourceEvent change, IReadOnlySet<string> printedAddresses)
    {
        if (change.Snapshot.ResourceType == "Election")
            PrintLeader(change);

        if (Read(change, "election.job") == CacheJob)
            _cacheSummary ??= SummarizeCache(change);

        if (printedAddresses.Contains(page.Name))
            PrintReady();
    }

    private static string? Read(ResourceEvent row, string name) =>
        row.Snapshot.Properties.FirstOrDefault(property => property.Name == name)?.Value as string;

    private void PrintLeader(ResourceEvent election)
    {
        var leader = Read(election, "election.leader");
        if (leader is not null && leader != _leaders.GetValueOrDefault(election.ResourceId))
            Console.WriteLine($"leader: {leader} now leads '{Read(election, "election.name")}'");

        _leaders[election.ResourceId] = leader;
    }

    private void PrintReady()
    {
        if (_hasPrintedReady || _cacheSummary is null)
            return;

        _hasPrintedReady = true;
        Console.WriteLine($"ready: {_cacheSummary}. Open the {page.Name}-admin link, and select \"Kill process\"");
    }

    /// <summary>Returns null until a run has succeeded or was skipped.</summary>
    private string? SummarizeCache(ResourceEvent job)
    {
        // The row of a frequent job has no times, but it names the node of the last run.
        var hasRun = Read(job, "election.job.node") is not null;
        var hasRunWithoutError = hasRun && Read(job, "election.job.lastError") is null;
        return Read(job, "election.job.status") switch
        {
            "Skipped" => "the workers run without a cache",
            "Waiting" when hasRunWithoutError =>
                $"the cache is warm ({AspireLinks.AddressAt(worker.GetEndpoint("http").Port)}/products)",
            _ => null,
        };
    }
}
