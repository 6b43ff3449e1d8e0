using System.Collections.Concurrent;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.AppHost;
using AspireElection.Tests.Browsing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace AspireElection.Tests.Page;

/// <summary>Follows an admin who runs a past occurrence of a tenants' job, and dismisses its failures.</summary>
public sealed class RepairTests
{
    private const string Night = "2020-01-01T02:00:00+00:00";

    private readonly ConcurrentQueue<string> started = [];

    [Theory]
    [InlineData(1280, ColorScheme.Light)]
    [InlineData(400, ColorScheme.Dark)]
    public async Task A_confirmed_occurrence_runs_and_its_failures_are_counted_until_they_are_dismissed(
        int width, ColorScheme scheme)
    {
        await using var chromium = await Chromium.StartAsync();
        await using var app = CreateApplication();
        await app.StartAsync();
        await using var browser = await ElectionPage.OpenAsync(
            chromium, new Uri($"{app.Urls.Single()}/election/"), width, scheme, script: true);
        var page = browser.Page;
        var line = page.Locator("#job-shop-invoices");
        await line.GetByRole(AriaRole.Link, new() { Name = "invoices" }).ClickAsync();
        var time = page.GetByLabel("Scheduled time");
        var key = page.GetByLabel("Key, or empty");

        browser.AcceptsConfirmations = false;
        await time.FillAsync(Night);
        await time.PressAsync("Enter");
        Assert.StartsWith(
            "Start 2 runs of invoices for 1 Jan 2020 02:00 UTC (keys contoso, fabrikam)?",
            await browser.WaitForConfirmationAsync(),
            StringComparison.Ordinal);
        browser.AcceptsConfirmations = true;
        await key.FillAsync("contoso");
        await page.GetByRole(AriaRole.Button, new() { Name = "Run occurrence" }).ClickAsync();

        var unfinished = page.Locator("#unfinished tbody tr");
        await AspireRun.Expect(unfinished).ToContainTextAsync("1 partition: contoso");
        Assert.Equal(["contoso 2020"], started);
        await key.FillAsync("");
        await time.PressAsync("Enter");
        await AspireRun.Expect(unfinished).ToContainTextAsync("2 partitions");
        await Screenshot.TakeAsync(page, $"repair-{width}", height: 3000);
        Findings.AssertNone("Overflow", await browser.EvaluateAsync<string[]>("reader.horizontalOverflow()"));
        Findings.AssertNone("Accessibility violations", await Accessibility.ViolationsAsync(browser));
        await page.GetByRole(AriaRole.Link, new() { Name = "Election page" }).ClickAsync();
        await AspireRun.Expect(line).ToContainTextAsync("2 unfinished runs");

        await line.GetByRole(AriaRole.Link, new() { Name = "invoices" }).ClickAsync();
        await unfinished.GetByRole(AriaRole.Button, new() { Name = "Dismiss" }).ClickAsync();

        await AspireRun.Expect(unfinished).ToHaveCountAsync(0);
        Assert.Equal(3, started.Count);
        browser.AssertNoBrowserErrors();
        await time.FillAsync("2020-01-01T03:00:00Z");
        await time.PressAsync("Enter");
        await AspireRun.Expect(page.Locator("#said")).ToContainTextAsync("is not an occurrence of the job 'invoices'");
    }

    [Fact]
    public async Task A_range_is_retried_for_one_key_and_then_dismissed_for_all()
    {
        await using var chromium = await Chromium.StartAsync();
        await using var app = CreateApplication();
        await app.StartAsync();
        foreach (var year in (int[])[2020, 2021, 2022])
            await app.GetElection("shop").RunOccurrenceAsync("invoices", new(year, 1, 1, 2, 0, 0, TimeSpan.Zero));
        await using var browser = await ElectionPage.OpenAsync(
            chromium, new Uri($"{app.Urls.Single()}/election/"), 1280, ColorScheme.Light, script: true);
        var page = browser.Page;
        await page.Locator("#job-shop-invoices").GetByRole(AriaRole.Link, new() { Name = "invoices" }).ClickAsync();
        await AspireRun.Expect(page.Locator("#unfinished .count")).ToHaveTextAsync("6");
        started.Clear();

        browser.AcceptsConfirmations = true;
        await page.GetByLabel("From, or empty").FillAsync("2021-01-01T00:00:00Z");
        await page.GetByLabel("Only for this key").FillAsync("contoso");
        await page.GetByRole(AriaRole.Button, new() { Name = "Retry all" }).ClickAsync();
        await AspireRun.Expect(page.Locator("#receipt")).ToContainTextAsync("Requested a retry of 2 runs of invoices");
        await Wait.UntilAsync(
            "the range is retried",
            TimeSpan.FromMinutes(1),
            () => Task.FromResult((started.Count >= 2 ? started : null, string.Join(", ", started))));
        Assert.Equal(["contoso 2021", "contoso 2022"], started);
        Assert.StartsWith(
            "Retry 2 runs of invoices from 1 Jan 2021 02:00 UTC through 1 Jan 2022 02:00 UTC (key contoso)?",
            Assert.Single(browser.Confirmations),
            StringComparison.Ordinal);

        await page.GetByLabel("Only for this key").FillAsync("");
        await page.GetByRole(AriaRole.Button, new() { Name = "Dismiss all" }).ClickAsync();

        await AspireRun.Expect(page.Locator("#unfinished .count")).ToHaveTextAsync("2");
        browser.AssertNoBrowserErrors();
    }

    private WebApplication CreateApplication()
    {
        var builder = WebApplication.CreateBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddAuthorizationBuilder().AddPolicy("admins", policy => policy.RequireAssertion(_ => true));
        builder.AddElection("shop", options => options.NodeId = "shop-1").UseInProcess().AddPartitionedJob(
            "invoices",
            JobSchedule.Cron("0 2 1 1 *"),
            (_, _) => Task.FromResult<IEnumerable<string>>(["contoso", "fabrikam"]),
            (context, _) =>
            {
                started.Enqueue($"{context.Partition!.Key} {context.ScheduledTime.Year}");
                throw new IOException("The tax service is unavailable.");
            });
        var app = builder.Build();
        app.MapElectionDashboard(policy: "admins");
        return app;
    }
}
