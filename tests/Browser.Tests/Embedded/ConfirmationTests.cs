using AspireElection.Tests.Browsing;

namespace AspireElection.Tests.Embedded;

/// <summary>Tests that a command which cannot be undone shows what it will do.</summary>
public sealed class ConfirmationTests
{
    [Fact]
    public async Task A_time_without_a_date_that_lies_ahead_is_refused_and_dismisses_nothing()
    {
        await using var shop = await Shop.StartAsync();
        await shop.PassNightsAsync();
        var browser = await shop.OpenAsync("invoices");

        await browser.Page.GetByLabel("From, or empty").FillAsync("23:59:59");
        await browser.Page.Button("Dismiss all").ClickAsync();

        await browser.Page.Locator("#said").ShowsAsync("'23:59:59' has no date, and is later than the current time");
        Assert.Empty(browser.Confirmations);
        Assert.Equal(6, (await shop.JobAsync("invoices")).UnfinishedCount);
    }

    [Fact]
    public async Task A_confirmation_has_the_dates_the_keys_and_the_number_of_runs_and_can_be_declined()
    {
        await using var shop = await Shop.StartAsync();
        await shop.PassNightsAsync();
        var browser = await shop.OpenAsync("invoices");
        var page = browser.Page;
        var runs = $"4 runs of invoices from {shop.Printed(2)} through {shop.Printed(3)} (keys contoso, fabrikam)";

        browser.AcceptsConfirmations = false;
        await page.GetByLabel("From, or empty").FillAsync($"{shop.Night(2).AddHours(-5):s}Z");
        await page.Button("Dismiss all").ClickAsync();
        Assert.Equal(
            $"Dismiss {runs}? What is dismissed does not run, and is no longer reported.",
            await browser.WaitForConfirmationAsync());
        await page.ReloadAsync();
        Assert.Equal(6, (await shop.JobAsync("invoices")).UnfinishedCount);

        browser.AcceptsConfirmations = true;
        await page.GetByLabel("From, or empty").FillAsync(shop.Printed(2));
        await page.Button("Dismiss all").ClickAsync();
        await page.Locator("#receipt").ShowsAsync($"Dismissed {runs}.");
        await page.Locator("#unfinished .count").ShowsAsync("2");
        browser.AssertNoBrowserErrors();
    }

    [Theory]
    [InlineData(1280)]
    [InlineData(400)]
    public async Task Without_JavaScript_the_confirmation_is_a_page(int width)
    {
        await using var shop = await Shop.StartAsync();
        await shop.PassNightsAsync();
        var page = (await shop.OpenAsync("invoices", script: false, width)).Page;
        var runs = $"3 runs of invoices from {shop.Printed(1)} through {shop.Printed(3)} (key contoso)";

        await page.GetByLabel("Only for this key").FillAsync("contoso");
        await page.Button("Dismiss all").ClickAsync();
        await page.Locator("h1").ShowsAsync($"Dismiss {runs}?");
        await Screenshot.TakeAsync(page, $"confirmation-{width}", height: 3000);
        Assert.Equal(6, (await shop.JobAsync("invoices")).UnfinishedCount);

        await page.Button("Dismiss all").ClickAsync();
        await page.Locator("#receipt").ShowsAsync($"Dismissed {runs}.");
        await shop.UntilAsync("invoices", "three runs are left", job => job.UnfinishedCount == 3);
    }
}
