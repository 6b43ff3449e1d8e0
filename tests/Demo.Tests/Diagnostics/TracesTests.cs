using System.Collections.Concurrent;
using System.Diagnostics;
using AspireElection.Tests.Workers;

namespace AspireElection.Tests.Diagnostics;

/// <summary>Tests which requests to a worker are traced.</summary>
[Collection(ProcessWideListeners.Name), Suite(TestSuite.Smoke)]
public sealed class TracesTests
{
    [Fact]
    public async Task Probes_and_status_requests_are_not_traced_and_other_requests_are_named_by_path()
    {
        var activities = new ConcurrentBag<Activity>();
        using var listener = Spans.Listen(activities.Add, "Microsoft.AspNetCore");
        using var folder = new LockFolder();
        await using var worker = await WorkerInProcess.StartLeaderAsync($"--lock-dir \"{folder.Path}\" --node-id n1");
        var port = worker.Http.BaseAddress!.Port;
        foreach (var path in new[] { "/election", "/leader", "/health", "/alive", "/jobs" })
            await worker.GetAsync(path);

        // A request's activity stops shortly after the response is sent.
        await Wait.UntilAsync(() => WorkerRequests().Select(Path).Distinct().Count() == 5, "all requests have ended");
        Assert.Equal(["/jobs"], WorkerRequests().Where(a => a.Recorded).Select(Path).Distinct());
        Assert.Contains("/jobs", WorkerRequests().First(a => a.Recorded).DisplayName, StringComparison.Ordinal);

        IEnumerable<Activity> WorkerRequests() =>
            activities.Where(a => a.GetTagItem("server.port") is int serverPort && serverPort == port);

        static string? Path(Activity request) => request.GetTagItem("url.path") as string;
    }
}
