using System.Collections.Concurrent;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Partitions;
using AspireElection.Tests.Browsing;
using AspireElection.Tests.Embedded;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace AspireElection.Tests.Page;

/// <summary>Follows an admin of tenants that are in different time zones, are paused or have an unknown zone.</summary>
public sealed class ZonedTenantTests
{
    private static readonly PartitionKey[] s_tenants =
    [
        new("contoso") { TimeZone = "America/New_York" },
        new("fabrikam") { TimeZone = "Europe/Berlin", IsPaused = true },
        new("northwind") { TimeZone = "Asia/Tokyo" },
        new("tailspin") { TimeZone = "Asia/Tokio" },
    ];

    private readonly ConcurrentQueue<string> started = [];

    [Theory]
    [InlineData(1280, ColorScheme.Light)]
    [InlineData(400, ColorScheme.Dark)]
    public async Task The_page_shows_each_tenant_and_a_date_runs_and_dismisses_its_own_night(
        int width, ColorScheme scheme)
    {
        await using var chromium = await Chromium.StartAsync();
        await using var app = CreateApplication();
        await app.StartAsync();
        await using var browser = await ElectionPage.OpenAsync(
            chromium, new Uri($"{app.Urls.Single()}/election/"), width, scheme, script: true);
        var page = browser.Page;
        var paused = page.Locator(".tiles li", new() { HasText = "fabrikam" });
        await paused.ShowsAsync("paused");
        await paused.ShowsAsync("Europe/Berlin");
        await page.Locator(".partitions .failures").ShowsAsync("'Asia/Tokio' was not found");
        await CheckLayoutAsync(browser, $"zones-{width}");

        await page.Locator("#job-shop-invoices").GetByRole(AriaRole.Link, new() { Name = "invoices" }).ClickAsync();
        await page.Locator("#zones").ShowsAsync("Asia/Tokyo: northwind");
        await page.Locator("#paused-keys").ShowsAsync("fabrikam");
        await page.GetByLabel("Scheduled time").FillAsync("3 March 2020");
        await page.Button("Run occurrence").ClickAsync();

        const string Runs = "2 runs of invoices for 3 Mar 2020 02:00 in each key's time zone (keys contoso, northwind)";
        Assert.Equal(
            $"Start {Runs}? The job runs even if this occurrence has succeeded. Omitted, because they are paused, " +
            "and run only if a command names the key: fabrikam. Omitted, because their time zones are unknown: " +
            "tailspin.",
            await browser.WaitForConfirmationAsync());
        await page.Locator("#unfinished").ShowsAsync("3 Mar 2020 02:00 Asia/Tokyo");
        await page.Locator("#unfinished").ShowsAsync("3 Mar 2020 02:00 America/New_York");
        Assert.Equal(["contoso 2020-03-03T02:00:00", "northwind 2020-03-03T02:00:00"], started.Order());
        await CheckLayoutAsync(browser, $"zones-job-{width}");

        await page.GetByLabel("From, or empty").FillAsync("3 Mar 2020");
        await page.Button("Dismiss all").ClickAsync();
        await page.Locator("#receipt").ShowsAsync($"Dismissed {Runs}.");
        await page.Locator("#unfinished tbody tr").HasCountAsync(0);
        browser.AssertNoBrowserErrors();
    }

    private static async Task CheckLayoutAsync(ElectionPage browser, string screenshot)
    {
        await Screenshot.TakeAsync(browser.Page, screenshot, height: 3000);
        Findings.AssertNone("Overflow", await browser.EvaluateAsync<string[]>("reader.horizontalOverflow()"));
        Findings.AssertNone("Accessibility violations", await Accessibility.ViolationsAsync(browser));
    }

    private WebApplication CreateApplication()
    {
        var builder = WebApplication.CreateBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddAuthorizationBuilder().AddPolicy("admins", policy => policy.RequireAssertion(_ => true));
        builder.AddElection("shop", options => options.NodeId = "shop-1").UseInProcess().AddPartitionedJob(
            "invoices",
            JobSchedule.Cron("0 2 3 3 *"),
            (_, _) => Task.FromResult<IEnumerable<PartitionKey>>(s_tenants),
            (context, _) =>
            {
                started.Enqueue($"{context.Partition!.Key} {context.Occurrence:s}");
                throw new IOException("The tax service is unavailable.");
            });
        var app = builder.Build();
        app.MapElectionDashboard(policy: "admins");
        return app;
    }
}
