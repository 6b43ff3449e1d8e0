using AspireElection.Tests.AppHost;
using AspireElection.Tests.Browsing;

namespace AspireElection.Tests.Page;

/// <summary>Tests the scorecard of <b>Run all tests</b>, and what the page predicts of a test.</summary>
public sealed class ScorecardPageTests
{
    [Fact]
    public async Task The_scorecard_appears_with_never_two_leaders_first_and_other_tests_are_refused_meanwhile()
    {
        await using var demo = await LocalDemo.CreateAsync();
        demo.LeaseDuration = "3s";
        var browser = await demo.StartAsync("n1", "n2", "n3");
        var page = browser.Page;
        await Button(page, "Run all tests").ClickAsync();
        await AspireRun.Expect(page.Locator(".all-tests")).ToBeVisibleAsync();

        foreach (var test in (string[])["Kill process", "Run all tests"])
        {
            await page.ReloadAsync();
            await Button(page, test).ClickAsync();
            await AspireRun.Expect(page.Locator("#said")).ToContainTextAsync($"{test} failed: all tests are running.");
        }

        var first = page.Locator(".cards > :first-child");
        await WaitForScorecardAsync(page);
        await AspireRun.Expect(first.Locator("h2")).ToContainTextAsync("Never two leaders in 4 tests");
        await AspireRun.Expect(first.Locator("tbody th")).ToHaveTextAsync(
            ["Resign", "Pause renewals, 5 s", "Disconnect from store, 5 s", "Kill process"]);
        await AspireRun.Expect(page.Locator("[data-drill]")).ToHaveCountAsync(4);
        await AspireRun.Expect(page.Locator("#said")).ToBeEmptyAsync();
        Findings.AssertNone("Accessibility violations", await Accessibility.ViolationsAsync(browser));
        await page.SetViewportSizeAsync(390, 850);
        Findings.AssertNone("Overflow", await browser.EvaluateAsync<string[]>("reader.horizontalOverflow()"));

        await Button(page, "Resign").ClickAsync();
        await AspireRun.Expect(first.Locator("h2").First).ToHaveTextAsync("leader-election-demo");
        await page.GetByRole(AriaRole.Link, new() { Name = "as Markdown" }).ClickAsync();
        Assert.StartsWith("**Never two leaders in 4 tests.**", await page.InnerTextAsync("body"));
    }

    [Fact]
    public async Task A_scorecard_of_refused_tests_does_not_claim_that_there_were_never_two_leaders()
    {
        await using var demo = await LocalDemo.CreateAsync();
        demo.LeaseDuration = "3s";
        await demo.StartPageAsync();
        demo.Variables["ELECTION_ADMIN_TOKEN"] = "another-token-of-the-workers";
        demo.StartWorker("n1");
        demo.StartWorker("n2");
        var page = (await demo.OpenAsync(demo.AdminLink)).Page;

        await Button(page, "Run all tests").ClickAsync();

        Assert.Contains("No test was measured", await WaitForScorecardAsync(page));
        await AspireRun.Expect(page.Locator(".scorecard")).ToContainTextAsync("the node has another token");
    }

    [Fact]
    public async Task All_tests_on_the_page_of_a_quorum_peer_spare_its_own_process()
    {
        await using var demo = await LocalDemo.CreateAsync();
        demo.LeaseDuration = "3s";
        var page = (await demo.StartQuorumAsync("n1", "n2", "n3")).Page;

        await Button(page, "Run all tests").ClickAsync();

        Assert.Contains("Never two leaders in 4 tests", await WaitForScorecardAsync(page));
        await AspireRun.Expect(page.Locator("#link-text")).ToHaveTextAsync("live");
    }

    [Fact]
    public async Task A_pause_that_is_shorter_than_the_lease_says_that_no_change_is_expected()
    {
        await using var demo = await LocalDemo.CreateAsync();
        demo.LeaseDuration = "20s";
        var page = (await demo.StartAsync("n1", "n2")).Page;
        await page.GetByLabel("Duration").SelectOptionAsync("5");

        await Button(page, "Pause renewals").ClickAsync();

        await AspireRun.Expect(page.Locator(".last-test")).ToContainTextAsync("no leader change is expected");
        await AspireRun.Expect(page.Locator(".last-test")).ToContainTextAsync("no leader change, as expected");
        await AspireRun.Expect(page.Locator(".leader .name")).ToHaveTextAsync("n1");
    }

    private static Task<string> WaitForScorecardAsync(IPage page) =>
        page.Locator(".scorecard").InnerTextAsync(new() { Timeout = 240_000 });

    private static ILocator Button(IPage page, string name) => page.GetByRole(AriaRole.Button, new() { Name = name });
}
