using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.AppHost;
using AspireElection.Tests.Browsing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace AspireElection.Tests.Page;

/// <summary>
/// Tests the map of many partitions in an embedded page. The other browser tests see the tiles of the demo's service.
/// </summary>
[Collection("redis")]
public sealed class PartitionMapTests(RedisRun run)
{
    private const string FailingKey = "<b>tenant</b>";

    [Fact]
    public async Task A_large_map_is_accessible_and_names_the_owner_of_a_cell_or_a_key_during_live_updates()
    {
        var chromium = run.Chromium;
        await using var app = CreateApplication();
        await app.StartAsync();
        await using var page = await ElectionPage.OpenAsync(
            chromium, new Uri($"{app.Urls.Single()}/election/"), 360, ColorScheme.Dark, script: true);
        var (map, answer) = (page.Page.Locator(".cells"), page.Page.Locator(".lookup output"));
        await AspireRun.Expect(page.Page.Locator(".failures p")).ToContainTextAsync($"{FailingKey} failed on a");
        await AspireRun.Expect(page.Page.Locator(".totals")).ToContainTextAsync("100 owned, 99 running, 1 failed");

        // The third cell of the second row has index 34, and the failing key sorts first.
        var cell = (await map.BoundingBoxAsync())!.Width / 32;
        await map.ClickAsync(new() { Position = new() { X = 2.5f * cell, Y = 1.5f * cell } });
        await AspireRun.Expect(answer).ToHaveTextAsync("Partition tenant-34: running on a");
        var key = page.Page.GetByLabel("Owner of key");
        await key.FillAsync("tenant-70");
        await key.PressAsync("Enter");
        await AspireRun.Expect(answer).ToHaveTextAsync("Partition tenant-70: running on a");
        Findings.AssertNone("Horizontal overflow", await page.EvaluateAsync<string[]>("reader.horizontalOverflow()"));
        Findings.AssertNone("Accessibility violations", await Accessibility.ViolationsAsync(page));

        await app.GetElection("tenants").PauseJobAsync("sync");

        await AspireRun.Expect(page.Page.Locator(".partitions [data-state=paused]")).ToBeVisibleAsync();
        await AspireRun.Expect(answer).ToHaveTextAsync("Partition tenant-70: owned by a, paused");
        await AspireRun.Expect(map.Locator(".marker rect")).ToHaveAttributeAsync("y", "1.7");
        await AspireRun.Expect(key).ToBeFocusedAsync();
        await AspireRun.Expect(key).ToHaveValueAsync("tenant-70");
        page.AssertNoBrowserErrors();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Only_an_admin_can_run_a_tenant_from_the_key_lookup_and_cancel_it(bool isAdmin)
    {
        var builder = WebApplication.CreateBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddAuthorizationBuilder().AddPolicy("admins", policy => policy.RequireAssertion(_ => isAdmin));
        builder.AddElection("tenants", options => options.NodeId = "a").UseInProcess().AddPartitionedJob(
            "bill",
            JobSchedule.Manual,
            (_, _) => Task.FromResult<IEnumerable<string>>(["north", FailingKey]),
            (_, token) => Task.Delay(Timeout.Infinite, token));
        await using var app = builder.Build();
        app.MapElectionDashboard(policy: "admins").AllowAnonymous();
        await app.StartAsync();
        await using var page = await ElectionPage.OpenAsync(
            run.Chromium, new Uri($"{app.Urls.Single()}/election/"), 1280, ColorScheme.Light, script: true);
        var (key, answer) = (page.Page.GetByLabel("Owner of key"), page.Page.Locator(".lookup output"));
        var button = page.Page.GetByRole(AriaRole.Button, new() { Name = "Run this partition" });

        await key.FillAsync(FailingKey);
        await AspireRun.Expect(button).ToBeHiddenAsync();
        await key.PressAsync("Enter");
        await AspireRun.Expect(answer).ToContainTextAsync("not running");
        await AspireRun.Expect(button).ToBeVisibleAsync(new() { Visible = isAdmin });
        if (isAdmin)
        {
            await button.ClickAsync();
            await AspireRun.Expect(answer).ToContainTextAsync($"{FailingKey}: running on a");
            await AspireRun.Expect(page.Page.Locator(".totals")).ToContainTextAsync("1 running");
            await page.Page.GetByRole(AriaRole.Button, new() { Name = "Cancel run" }).ClickAsync();
            await AspireRun.Expect(answer).ToContainTextAsync("Last run: canceled");
        }

        page.AssertNoBrowserErrors();
    }

    private static WebApplication CreateApplication()
    {
        var builder = WebApplication.CreateBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.AddElection("tenants", options => (options.NodeId, options.WarmUp) = ("a", false))
            .UseInProcess()
            .AddPartitionedService<Sync>(
                (_, _) => Task.FromResult(Enumerable.Range(1, 99).Select(i => $"tenant-{i:00}").Append(FailingKey)),
                options => options.Name = "sync");
        var app = builder.Build();
        app.MapElectionDashboard().AllowAnonymous();
        return app;
    }

    private sealed class Sync(PartitionContext partition) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => partition.Key == FailingKey
            ? throw new InvalidOperationException("The tenant has no database.")
            : Task.Delay(Timeout.Infinite, stoppingToken);
    }
}
