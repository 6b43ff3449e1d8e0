using AspireElection.Jobs;
using AspireElection.Tests.Browsing;

namespace AspireElection.Tests.Embedded;

/// <summary>Tests that the page shows what a job has left to do, and no problem that has ended.</summary>
public sealed class JobStateTests
{
    [Theory]
    [InlineData("report")]
    [InlineData("invoices")]
    public async Task Dismissing_the_latest_failed_run_ends_its_report(string job)
    {
        await using var shop = await Shop.StartAsync();
        await shop.PassNightsAsync();
        var page = (await shop.OpenAsync(job)).Page;
        var state = page.Locator(".facts .job");
        await state.ShowsAsync("✕ failed");

        await page.Button($"Dismiss {shop.Printed(Shop.Nights)}").ClickAsync();

        await state.ShowsAsync("waiting");
        await state.OmitsAsync("failed");
        await page.Locator(".facts").OmitsAsync("overdue");
        await page.Locator("#job").OmitsAsync("Last error");
        await page.Locator("#unfinished tbody tr").HasCountAsync(Shop.Nights - 1);
        await shop.UntilAsync(job, "no failure", each => each is { Status: LeaderJobStatus.Waiting, LastError: null });
        await page.GetByRole(AriaRole.Link, new() { Name = "Election page" }).ClickAsync();
        await page.Locator(".status-banner h1").ShowsAsync(job == "report" ? "invoices" : "report");
        await page.Locator(".status-banner h1").OmitsAsync(job);
    }

    [Theory]
    [InlineData("export", 3, 1280)]
    [InlineData("invoices", 6, 1280)]
    [InlineData("invoices", 6, 400)]
    public async Task Without_a_worker_a_job_is_overdue_and_lists_its_owed_runs(string job, int owed, int width)
    {
        await using var shop = await Shop.StartAsync();
        await shop.StopWorkerAsync();
        var browser = await shop.OpenAsync(width: width);
        var page = browser.Page;
        var line = page.Locator($"#job-shop-{job}");

        await line.ShowsAsync($"{owed} owed runs");
        await line.ShowsAsync("overdue for 2 d");
        await Screenshot.TakeAsync(page, $"overdue-{width}", height: 3000);
        await line.GetByRole(AriaRole.Link, new() { Name = job }).ClickAsync();

        await page.Locator(".facts").ShowsAsync("overdue for 2 d");
        await page.Locator("#owed .count").ShowsAsync($"{owed}");
        await page.Locator("#owed tbody tr").HasCountAsync(Shop.Nights);
        await page.Locator("#owed tbody tr").First.ShowsAsync(shop.Printed(1));
        await page.Locator("#job").OmitsAsync("No run is unfinished");
        await Screenshot.TakeAsync(page, $"owed-{job}-{width}", height: 3000);
        Findings.AssertNone("Overflow", await browser.EvaluateAsync<string[]>("reader.horizontalOverflow()"));
        Findings.AssertNone("Accessibility violations", await Accessibility.ViolationsAsync(browser));
    }

    [Theory]
    [InlineData("report", 1)]
    [InlineData("reader", 0)]
    public async Task Only_a_job_links_to_its_traces_because_a_service_has_none(string work, int traceLinks)
    {
        await using var shop = await Shop.StartAsync();
        var page = (await shop.OpenAsync(work)).Page;

        await page.GetByRole(AriaRole.Link, new() { Name = $"Logs of {work}" }).HasCountAsync(1);
        await page.GetByRole(AriaRole.Link, new() { Name = $"Traces of {work}" }).HasCountAsync(traceLinks);
    }
}
