using System.Collections.Concurrent;
using System.Diagnostics;
using AspireElection.Tests.Core;

namespace AspireElection.Workers;

/// <summary>Which requests to a worker are among its traces.</summary>
[Collection(ProcessWideListeners.Name)]
public sealed class TracesTests
{
    [Fact]
    public async Task Who_only_looks_leaves_no_trace_and_other_requests_have_a_name()
    {
        var seen = new ConcurrentBag<Activity>();
        using var listener = Spans.Listen(seen.Add, "Microsoft.AspNetCore");
        using var folder = new LockFolder();
        await using var worker = await WorkerInProcess.LeaderAsync($"--lock-dir \"{folder.Path}\" --node-id n1");
        var port = worker.Http.BaseAddress!.Port;
        foreach (var path in new[] { "/election", "/leader", "/health", "/alive", "/jobs" })
            await worker.GetAsync(path);

        // A request ends a moment after its answer.
        await Wait.UntilAsync(() => Own().Select(Path).Distinct().Count() == 5, "all requests have ended");
        Assert.Equal(["/jobs"], Own().Where(a => a.Recorded).Select(Path).Distinct());
        Assert.Contains("/jobs", Own().First(a => a.Recorded).DisplayName, StringComparison.Ordinal);

        IEnumerable<Activity> Own() => seen.Where(a => a.GetTagItem("server.port") is int own && own == port);

        static string? Path(Activity request) => request.GetTagItem("url.path") as string;
    }
}
