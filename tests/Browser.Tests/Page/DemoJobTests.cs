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

        await AspireRun.Expect(page.Locator("#receipt")).ToContainTextAsync("1 run of invoices (key contoso)");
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
        await using var demo = await LocalDemo.CreateAsync();
        var browser = await demo.StartAsync("n1");
        var page = browser.Page;
        await page.SetViewportSizeAsync(1280, 500);
        var button = page.GetByRole(AriaRole.Button, new() { Name = "Run now stale-members" });

        await button.ClickAsync();
        await AspireRun.Expect(page.Locator("#receipt")).ToContainTextAsync("stale-members");
        await AspireRun.Expect(page.Locator("#receipt")).ToBeInViewportAsync();

        await demo.KillAsync(LocalDemo.PageName);
        await button.ClickAsync();
        await AspireRun.Expect(page.Locator("#said")).ToContainTextAsync("did not respond");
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

    private static async Task<ILocator> FindKeyAsync(IPage page, string work, string key)
    {
        var section = page.GetByRole(AriaRole.Region, new() { Name = $"Partitions of {work}" });
        await section.GetByLabel("Owner of key").FillAsync(key);
        await section.GetByRole(AriaRole.Button, new() { Name = "Find" }).ClickAsync();
        return section;
    }
}
