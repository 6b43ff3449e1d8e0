using System.Collections.Concurrent;
using System.Diagnostics;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Diagnostics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Logging;

namespace AspireElection.Tests.Page;

[Collection(ProcessWideListeners.Name), Suite(TestSuite.Smoke)]
public sealed class PageTraceTests
{
    [Fact]
    public async Task The_page_is_traced_but_its_assets_and_the_polls_of_a_job_page_are_not()
    {
        using var listener = Spans.Listen(_ => { }, "Microsoft.AspNetCore");
        var requests = new ConcurrentDictionary<string, Activity>();
        var builder = WebApplication.CreateBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.AddElection("shop", options => options.WarmUp = false).UseInProcess()
            .AddLeaderJob("report", JobSchedule.Every(TimeSpan.FromHours(1)), (_, _) => Task.CompletedTask);
        await using var app = builder.Build();
        app.Use((context, next) =>
        {
            requests[context.Request.Path] = Activity.Current!;
            return next(context);
        });
        app.MapElectionDashboard("/election").AllowAnonymous();
        await app.StartAsync();
        using var http = new HttpClient();
        var page = new Uri($"{app.Urls.Single()}/election/");
        await Wait.UntilAsync(async () => (await http.GetStringAsync(page)).Contains("job=report"), "the job is shown");

        foreach (var path in new[] { "", "page.css", "page.js", "fine.svg", "job?election=shop&job=report" })
            await http.GetStringAsync(new Uri(page, path));

        Assert.Equal("/election/", Assert.Single(requests, request => request.Value.Recorded).Key);
    }
}
