using System.Collections.Concurrent;
using System.Diagnostics;
using AspireElection.Tests.Core;

namespace AspireElection.Workers;

/// <summary>Tests which requests to a worker are traced.</summary>
[Collection(ProcessWideListeners.Name)]
public sealed class TracesTests
{
    [Fact]
    public async Task Probes_and_status_requests_are_not_traced_and_other_requests_are_named_by_path()
    {
        var seen = new ConcurrentBag<Activity>();
        using var listener = Spans.Listen(seen.Add, "Microsoft.AspNetCore");
        using var folder = new LockFolder();
        await using var worker = await WorkerInProcess.LeaderAsync($"--lock-dir \"{folder.Path}\" --node-id n1");
        var port = worker.Http.BaseAddress!.Port;
        foreach (var path in new[] { "/election", "/leader", "/health", "/alive", "/jobs" })
            await worker.GetAsync(path);

        // A request's activity stops shortly after the response is sent.
        await Wait.UntilAsync(() => Own().Select(Path).Distinct().Count() == 5, "all requests have ended");
        Assert.Equal(["/jobs"], Own().Where(a => a.Recorded).Select(Path).Distinct());
        Assert.Contains("/jobs", Own().First(a => a.Recorded).DisplayName, StringComparison.Ordinal);

        IEnumerable<Activity> Own() => seen.Where(a => a.GetTagItem("server.port") is int own && own == port);

        static string? Path(Activity request) => request.GetTagItem("url.path") as string;
    }
}
