using System.Text.RegularExpressions;
using AspireElection.Tests.AppHost;

namespace AspireElection.Tests.Page;

/// <summary>Tests the commands for the demo's jobs and partitions.</summary>
public sealed class DemoJobTests
{
    [Fact]
    public async Task An_admin_runs_one_partition_of_the_job_and_learns_why_the_service_has_no_such_button()
    {
        await using var demo = await LocalDemo.CreateAsync();
        var browser = await demo.StartAsync("n1");
        var page = browser.Page;
        var service = await FindKeyAsync(page, "counters", "contoso");
        await AspireRun.Expect(service.GetByText("no run to request")).ToBeVisibleAsync();
        var job = await FindKeyAsync(page, "invoices", "northwind");
        var run = job.GetByRole(AriaRole.Button, new() { Name = "Run this partition" });
        await AspireRun.Expect(run).ToBeVisibleAsync();
        await job.GetByLabel("Owner of key").FillAsync("contoso");
        await AspireRun.Expect(run).ToBeHiddenAsync();
        await AspireRun.Expect(job.Locator("output")).ToBeEmptyAsync();

        await FindKeyAsync(page, "invoices", " contoso ");

        // The result can be shown before the response arrives, and leaving the page would then abort the request.
        await page.RunAndWaitForRequestFinishedAsync(
            () => run.ClickAsync(),
            new() { Predicate = request => request.Method == "POST" });

        await AspireRun.Expect(page.Locator(".last-test"))
            .ToContainTextAsync(new Regex(@"invoices for key 'contoso' on n1 at \d\d:\d\d:\d\d UTC"));
        await job.GetByRole(AriaRole.Link, new() { Name = "invoices", Exact = true }).ClickAsync();
        await AspireRun.Expect(page.Locator("#recent tbody tr", new() { HasText = "requested" }).Locator(".keys"))
            .ToHaveTextAsync("contoso");
        browser.AssertNoBrowserErrors();
    }

    [Fact]
    public async Task The_last_command_of_a_job_has_its_time()
    {
        await using var demo = await LocalDemo.CreateAsync();
        var page = (await demo.StartAsync("n1")).Page;
        await page.GetByRole(AriaRole.Link, new() { Name = "alerts", Exact = true }).ClickAsync();
        var before = DateTimeOffset.UtcNow.AddSeconds(-1);

        await page.GetByRole(AriaRole.Button, new() { Name = "Pause alerts" }).ClickAsync();

        var time = page.Locator("#notes p", new() { HasText = "Last command" }).Locator("time");
        await AspireRun.Expect(time).ToBeVisibleAsync();
        var shown = DateTimeOffset.Parse((await time.GetAttributeAsync("datetime"))!, null);
        Assert.InRange(shown, before, DateTimeOffset.UtcNow);
    }

    [Fact]
    public async Task The_result_of_a_button_in_the_jobs_table_appears_in_view_in_a_small_window()
    {
        AppHostProcess.SkipUnlessLinux();
        await using var demo = await LocalDemo.CreateAsync();
        var browser = await demo.StartAsync("n1");
        var page = browser.Page;
        await page.SetViewportSizeAsync(1280, 500);
        var button = page.GetByRole(AriaRole.Button, new() { Name = "Run now stale-members" });

        await button.ClickAsync();
        await AspireRun.Expect(page.Locator("#receipt")).ToContainTextAsync("Run now: stale-members → n1 accepted");
        await AspireRun.Expect(page.Locator("#receipt")).ToBeInViewportAsync();

        await demo.StopWorkerAsync("n1");
        await AspireRun.Expect(page.Locator(".status-banner")).ToContainTextAsync("no workers are running");
        await button.ClickAsync();
        await AspireRun.Expect(page.Locator("#said")).ToContainTextAsync("not sent: no worker is running");
        await AspireRun.Expect(page.Locator("#said")).ToBeInViewportAsync();
        await AspireRun.Expect(button).ToBeInViewportAsync();
    }

    [Fact]
    public async Task The_page_of_a_service_has_one_count_of_its_runs()
    {
        await using var demo = await LocalDemo.CreateAsync();
        var page = (await demo.StartAsync("n1")).Page;
        await page.GetByRole(AriaRole.Link, new() { Name = "replica-watcher", Exact = true }).ClickAsync();

        await page.GetByRole(AriaRole.Button, new() { Name = "Pause replica-watcher" }).ClickAsync();

        await AspireRun.Expect(page.Locator("#recent tbody tr")).ToHaveCountAsync(1);
        await AspireRun.Expect(page.Locator("#recent .count")).ToHaveTextAsync("1");
        await AspireRun.Expect(page.Locator(".facts")).Not.ToContainTextAsync("attempt");
    }

    [Fact]
    public async Task A_second_click_on_Run_all_tests_says_that_they_are_running()
    {
        await using var demo = await LocalDemo.CreateAsync();
        var page = (await demo.StartAsync("n1")).Page;
        var button = page.GetByRole(AriaRole.Button, new() { Name = "Run all tests" });
        await button.ClickAsync();
        await AspireRun.Expect(page.Locator(".all-tests")).ToBeVisibleAsync();
        await page.ReloadAsync();

        await button.ClickAsync();

        await AspireRun.Expect(page.Locator("#said")).ToContainTextAsync("All tests are already running.");
    }

    private static async Task<ILocator> FindKeyAsync(IPage page, string work, string key)
    {
        var section = page.GetByRole(AriaRole.Region, new() { Name = $"Partitions of {work}" });
        await section.GetByLabel("Owner of key").FillAsync(key);
        await section.GetByRole(AriaRole.Button, new() { Name = "Find" }).ClickAsync();
        return section;
    }
}
