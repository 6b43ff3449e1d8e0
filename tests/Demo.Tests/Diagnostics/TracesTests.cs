using System.Collections.Concurrent;
using System.Diagnostics;
using AspireElection.ServiceDefaults;
using AspireElection.Tests.Workers;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging;

namespace AspireElection.Tests.Diagnostics;

/// <summary>Tests which requests are traced, and under which names.</summary>
[Collection(ProcessWideListeners.Name), Suite(TestSuite.Smoke)]
public sealed class TracesTests
{
    [Fact]
    public async Task Probes_and_status_requests_are_not_traced_and_other_requests_are()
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

    [Theory]
    [InlineData("/orders/17", "GET /orders/{id}")]
    [InlineData("/shop/carts/17", "GET /shop/carts/{id}")]
    [InlineData("/unknown/17", "GET")]
    public async Task A_request_is_named_after_its_route_and_not_after_its_path(string path, string name)
    {
        var activities = new ConcurrentBag<Activity>();
        using var listener = Spans.Listen(activities.Add, "Microsoft.AspNetCore");
        var builder = WebApplication.CreateSlimBuilder(["--urls", "http://127.0.0.1:0"]);
        builder.Logging.ClearProviders();
        await using var app = builder.AddServiceDefaults().Build();
        app.MapGet("/orders/{id}", (int id) => id);
        app.MapGroup("/shop").MapGet("/carts/{id}", (int id) => id);
        await app.StartAsync();
        using var http = new HttpClient { BaseAddress = new Uri(app.Urls.Single()) };

        using var response = await http.GetAsync(path);
        // The stop waits until the request's activity has ended.
        await app.StopAsync();

        var request = Assert.Single(activities, activity => path.Equals(activity.GetTagItem("url.path")));
        Assert.Equal(name, request.DisplayName);
    }
}
