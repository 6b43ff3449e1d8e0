using AspireElection.Jobs;
using AspireElection.Tests.Browsing;

namespace AspireElection.Tests.Embedded;

/// <summary>Tests that a result says what a command did, and an error why it did nothing.</summary>
public sealed class ResultTests
{
    [Fact]
    public async Task The_result_of_a_retry_names_its_runs_and_does_not_count_all_unfinished_ones()
    {
        await using var shop = await Shop.StartAsync();
        await shop.PassNightsAsync();
        shop.Fails = false;
        var browser = await shop.OpenAsync("invoices");
        var page = browser.Page;

        await page.GetByLabel("Through, or empty").FillAsync(shop.Printed(1));
        await page.Button("Retry all").ClickAsync();

        var result = $"Requested a retry of 2 runs of invoices for {shop.Printed(1)} (keys contoso, fabrikam).";
        await page.Locator("#receipt").ShowsAsync(result);
        await page.Locator("#receipt").OmitsAsync("Unfinished runs");
        await page.Locator("#unfinished .count").ShowsAsync("4");
        await page.Locator("#notes").ShowsAsync(result);
        Assert.Equal(["contoso 1", "fabrikam 1"], shop.Successes.Order());
        await Screenshot.TakeAsync(page, "result", height: 3000);
        Findings.AssertNone("Accessibility violations", await Accessibility.ViolationsAsync(browser));
    }

    [Fact]
    public async Task A_refusal_gives_its_reason_without_a_code_and_can_be_closed()
    {
        await using var shop = await Shop.StartAsync();
        var page = (await shop.OpenAsync("invoices")).Page;
        var error = page.Locator("#said");

        await page.GetByLabel("Scheduled time").FillAsync($"{shop.Night(1).AddHours(1):s}Z");
        await page.Button("Run occurrence").ClickAsync();
        await error.ShowsAsync("is not an occurrence of the job 'invoices'");
        Assert.DoesNotMatch(@"\(40\d\)|Parameter", await error.InnerTextAsync());

        await page.GetByLabel("Only for this key").FillAsync("northwind");
        await page.Button("Retry all").ClickAsync();
        await error.ShowsAsync("The job 'invoices' has no partition 'northwind'.");
        await Screenshot.TakeAsync(page, "refusal", height: 3000);

        await page.Button("Close").ClickAsync();
        await error.IsEmptyAsync();
    }

    [Fact]
    public async Task A_refusal_goes_when_its_reason_does()
    {
        await using var shop = await Shop.StartAsync();
        var page = (await shop.OpenAsync("report")).Page;

        await page.Button("Retry all").ClickAsync();
        await page.Locator("#said").ShowsAsync("no unfinished run");
        await shop.PassNightsAsync();

        await page.Locator("#said").IsEmptyAsync();
        Assert.Equal(Shop.Nights, (await shop.JobAsync("report")).UnfinishedCount);
    }

    [Fact]
    public async Task The_error_of_an_unavailable_server_goes_when_that_is_back()
    {
        await using var shop = await Shop.StartAsync();
        var page = (await shop.OpenAsync()).Page;
        await page.Button("Pause report").WaitForAsync();

        await shop.StopSiteAsync();
        await page.Button("Pause report").ClickAsync();
        await page.Locator("#said").ShowsAsync("did not respond");
        await Screenshot.TakeAsync(page, "unavailable", height: 3000);
        await shop.StartSiteAsync(new Uri(page.Url).GetLeftPart(UriPartial.Authority));

        await page.Locator("#said").IsEmptyAsync();
        Assert.False((await shop.JobAsync("report")).IsPaused);
    }

    [Fact]
    public async Task The_last_command_is_the_one_from_Aspire_if_that_is_later()
    {
        await using var shop = await Shop.StartAsync();
        await shop.PassNightsAsync();
        var page = (await shop.OpenAsync("report")).Page;
        var lastCommand = page.Locator("p", new() { HasText = "Last command" });

        await page.Button("Pause").ClickAsync();
        await lastCommand.ShowsAsync("Paused report.");

        // A replica executes the commands of an Aspire row in this way.
        var resume = new OperatorCommand(OperatorCommand.Resume, "report", "the Aspire AppHost");
        await JobCommandDispatcher.ExecuteAsync(shop.Worker, resume, TimeSpan.FromMinutes(1));

        await lastCommand.ShowsAsync("by the Aspire AppHost: Resumed report.");
        await page.GetByRole(AriaRole.Link, new() { Name = "Election page" }).ClickAsync();
        await lastCommand.ShowsAsync("Resumed report.");
    }
}
