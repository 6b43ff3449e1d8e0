using System.Collections.Concurrent;
using System.Globalization;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Testing;
using AspireElection.Tests.AppHost;
using AspireElection.Tests.Browsing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;

namespace AspireElection.Tests.Page;

/// <summary>Follows an admin from the banner to a failed night, in an application with 40 nightly jobs.</summary>
[Collection("redis")]
public sealed class OnCallTests(RedisRun run)
{
    private const string Report = "revenue-report";
    private const int Nights = 4;

    private readonly DateTimeOffset lastNight = new(DateTime.UtcNow.AddHours(-2).Date.AddHours(2), TimeSpan.Zero);
    private readonly ConcurrentQueue<DateTimeOffset> reported = [];
    private volatile bool isFixed;

    private DateTimeOffset ThreeNightsAgo => lastNight.AddDays(-2);

    [Theory]
    [InlineData(1280, ColorScheme.Light)]
    [InlineData(400, ColorScheme.Dark)]
    public async Task The_banner_leads_to_the_method_that_threw_three_nights_ago_and_to_its_retry(
        int width, ColorScheme scheme)
    {
        var chromium = run.Chromium;
        var clock = new FakeTimeProvider(lastNight.AddDays(1 - Nights).AddHours(-1));
        await using var test = new TestElection(clock);
        await using var app = CreateApplication(test);
        await app.StartAsync();
        await PassNightsAsync(app.GetElection("shop"), test, clock);
        await using var browser = await ElectionPage.OpenAsync(
            chromium, new Uri($"{app.Urls.Single()}/election/"), width, scheme, script: true);
        var page = browser.Page;
        var line = page.Locator($"#job-shop-{Report}");
        await AspireRun.Expect(page.Locator("#link-text")).ToHaveTextAsync("live");
        await AspireRun.Expect(line).ToContainTextAsync("TimeoutException");
        await AspireRun.Expect(line).ToContainTextAsync("Upload in OnCallTests.cs:");
        await AspireRun.Expect(page.Locator(".jobs tbody tr:visible")).ToHaveCountAsync(10);
        await CheckLayoutAsync(browser, $"jobs-{width}");
        browser.AcceptsConfirmations = false;
        await line.GetByRole(AriaRole.Button, new() { Name = "Run now" }).ClickAsync();
        Assert.Contains("latest occurrence", await browser.WaitForConfirmationAsync(), StringComparison.Ordinal);

        await page.Locator(".status-banner").GetByRole(AriaRole.Link, new() { Name = Report }).ClickAsync();

        var unfinished = page.Locator("#unfinished tbody tr");
        var night = unfinished.Filter(new() { Has = page.Locator($"time[datetime^='{Iso(ThreeNightsAgo)}']") });
        await AspireRun.Expect(unfinished).ToHaveCountAsync(2);
        await AspireRun.Expect(night).ToContainTextAsync("KeyNotFoundException");
        await AspireRun.Expect(night.Locator(".frames li").First).ToContainTextAsync("FindRate in OnCallTests.cs:");
        await CheckLayoutAsync(browser, width == 1280 ? "job-page" : $"job-page-{width}");
        isFixed = true;

        await night.GetByRole(AriaRole.Button, new() { Name = "Retry" }).ClickAsync();

        await AspireRun.Expect(night).ToHaveCountAsync(0);
        await AspireRun.Expect(unfinished).ToHaveCountAsync(1);
        Assert.Equal([lastNight.AddDays(-3), lastNight.AddDays(-1), ThreeNightsAgo], reported);
        browser.AssertNoBrowserErrors();
    }

    private static string Iso(DateTimeOffset time) => time.ToString("s", CultureInfo.InvariantCulture);

    private static async Task CheckLayoutAsync(ElectionPage browser, string screenshot)
    {
        await Screenshot.TakeAsync(browser.Page, screenshot, height: 3000);
        Findings.AssertNone("Overflow", await browser.EvaluateAsync<string[]>("reader.horizontalOverflow()"));
        Findings.AssertNone("Accessibility violations", await Accessibility.ViolationsAsync(browser));
    }

    private static decimal FindRate(string currency) => new Dictionary<string, decimal>()[currency];

    private static void Upload() => throw new TimeoutException("The archive did not respond within 30 s.");

    private async Task PassNightsAsync(Candidate node, TestElection test, FakeTimeProvider clock)
    {
        await test.LeadAsync(node);
        for (var night = 1; night <= Nights; night++)
        {
            clock.SetUtcNow(lastNight.AddDays(night - Nights));
            await Wait.UntilAsync<string>($"the runs of night {night}", AspireRun.WaitTimeout, async () =>
            {
                var pending = (await node.GetJobsAsync()).Count(job => job.Runs < night);
                return (pending == 0 ? "yes" : null, $"{pending} jobs have not run");
            });
        }

        clock.SetUtcNow(DateTimeOffset.UtcNow);
        await node.PauseJobAsync("tenant-export-07");
    }

    private WebApplication CreateApplication(TestElection test)
    {
        var builder = WebApplication.CreateBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddAuthorizationBuilder().AddPolicy("admins", policy => policy.RequireAssertion(_ => true));
        var nightly = JobSchedule.Cron("0 2 * * *");
        var election = builder.AddElection("shop", options => options.NodeId = "shop-1").UseStore(test)
            .AddLeaderJob(Report, nightly, ReportAsync, JobRetry.Never)
            .AddLeaderJob("warehouse-sync", nightly, (_, _) => throw new IOException("No route."), JobRetry.Never);
        for (var tenant = 1; tenant <= 38; tenant++)
            election.AddLeaderJob($"tenant-export-{tenant:00}", nightly, (_, _) => Task.CompletedTask);
        var app = builder.Build();
        app.MapElectionDashboard(policy: "admins");
        return app;
    }

    private async Task ReportAsync(JobContext context, CancellationToken stopping)
    {
        await Task.Yield();
        if (context.ScheduledTime == ThreeNightsAgo && !isFixed)
            FindRate("CHF");
        if (context.ScheduledTime == lastNight)
            Upload();
        reported.Enqueue(context.ScheduledTime);
    }
}
