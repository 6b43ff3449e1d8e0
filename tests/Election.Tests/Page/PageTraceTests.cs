using System.Collections.Concurrent;
using System.Diagnostics;
using AspireElection.Hosting;
using AspireElection.Tests.Diagnostics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Logging;

namespace AspireElection.Tests.Page;

[Collection(ProcessWideListeners.Name), Suite(TestSuite.Smoke)]
public sealed class PageTraceTests
{
    [Fact]
    public async Task The_page_is_traced_but_its_assets_are_not()
    {
        using var listener = Spans.Listen(_ => { }, "Microsoft.AspNetCore");
        var requests = new ConcurrentDictionary<string, Activity>();
        var builder = WebApplication.CreateBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.AddElection("shop", options => options.WarmUp = false).UseInProcess();
        await using var app = builder.Build();
        app.Use((context, next) =>
        {
            requests[context.Request.Path] = Activity.Current!;
            return next(context);
        });
        app.MapElectionDashboard("/election").AllowAnonymous();
        await app.StartAsync();
        using var http = new HttpClient();

        foreach (var path in new[] { "", "page.css", "page.js", "fine.svg" })
            await http.GetStringAsync(new Uri($"{app.Urls.Single()}/election/{path}"));

        Assert.Equal("/election/", Assert.Single(requests, request => request.Value.Recorded).Key);
    }
}
