using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AspireElection.AppHost;

/// <summary>Prints what the start waits for, the links, what to try, and each change of leader.</summary>
internal sealed class StartupProgress(IServiceProvider services, Links links, bool openBrowser)
    : ResourceWatcher(services)
{
    private string Worker => links.WorkerResource.Name;

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        Task.WhenAll(PrintStepsAsync(stoppingToken), PrintLeadersAsync(stoppingToken));

    /// <summary>Reads a property of a row that <c>WithElection</c> publishes.</summary>
    private static string? Read(ResourceEvent row, string name) =>
        row.Snapshot.Properties.FirstOrDefault(property => property.Name == name)?.Value as string;

    private static bool IsHealthy(ResourceEvent change) => change.Snapshot.HealthStatus == HealthStatus.Healthy;

    /// <summary>The row of a frequent job has no times, but it names the node of the last run.</summary>
    private static bool HasSucceeded(ResourceEvent job) => Read(job, "election.job.status") == "Waiting" &&
        Read(job, "election.job.node") is not null && Read(job, "election.job.lastError") is null;

    private async Task PrintStepsAsync(CancellationToken stopping)
    {
        Console.WriteLine("waiting: for Aspire to start");
        // An IDE builds the projects itself, so the workers may start without a build.
        var first = await WaitAsync(change => IsRunning(change, BuildResource) || IsRunning(change, Worker));
        if (first.Resource.Name == BuildResource)
        {
            Console.WriteLine("waiting: for the build of the projects, which takes minutes the first time");
            await WaitAsync(change => change is { Resource.Name: BuildResource, Snapshot.ExitCode: 0 });
        }

        using var lastResort = PrintLinksAfter(TimeSpan.FromSeconds(60));
        foreach (var server in ServersOf(links.WorkerResource))
        {
            if (!Notifications.TryGetCurrentState(server.Name, out var current) || !IsHealthy(current))
                Console.WriteLine($"waiting: for {server.Name} to respond");

            using var timer = PrintLinksAfter(TimeSpan.FromSeconds(10));
            await WaitAsync(change => change.Resource == server && IsHealthy(change));
        }

        Console.WriteLine("waiting: for the workers to start, elect a leader, migrate and warm the cache");
        await WaitAsync(change => IsRunning(change, Worker));
        await WaitAsync(change => IsRunning(change, links.PageResource.Name));
        links.Print();
        await WaitAsync(change => change.Resource == links.PageResource && IsHealthy(change));
        if (openBrowser)
            links.OpenInBrowser();

        var cache = await WaitAsync(row => Read(row, "election.job") == "cache-warming" &&
            (HasSucceeded(row) || Read(row, "election.job.status") == "Skipped"));
        var summary = HasSucceeded(cache)
            ? $"the cache is warm ({links.Worker}/products)"
            : "the workers run without a cache";
        Console.WriteLine($"ready: {summary}. Open the {links.AdminName} link, and select \"Kill process\"");

        // A new watch begins with the current state of every resource.
        ValueTask<ResourceEvent> WaitAsync(Func<ResourceEvent, bool> condition) =>
            Notifications.WatchAsync(stopping).FirstAsync(condition, stopping);

        static bool IsRunning(ResourceEvent change, string name) =>
            change.Resource.Name == name && change.Snapshot.State?.Text == KnownResourceStates.Running;
    }

    /// <summary>The reason for a long wait is in the Aspire dashboard.</summary>
    private Timer PrintLinksAfter(TimeSpan delay) => new(_ => links.Print(), null, delay, Timeout.InfiniteTimeSpan);

    private async Task PrintLeadersAsync(CancellationToken stopping)
    {
        var leaders = new Dictionary<string, string?>();
        await foreach (var row in Notifications.WatchAsync(stopping).Where(e => e.Snapshot.ResourceType == "Election"))
        {
            var leader = Read(row, "election.leader");
            if (leader is not null && leader != leaders.GetValueOrDefault(row.ResourceId))
                Console.WriteLine($"leader: {leader} now leads '{Read(row, "election.name")}'");

            leaders[row.ResourceId] = leader;
        }
    }
}
