using System.Text.RegularExpressions;
using AspireElection.Tests.AppHost;

namespace AspireElection.Tests.Page;

/// <summary>Tests the targets of the demo's failover tests, and what the page reports about them.</summary>
public sealed class FailoverResultTests
{
    [Theory]
    [InlineData("n2", "n2 was not the leader")]
    [InlineData("n1", "no leader change before the next test")]
    public async Task A_leader_change_is_credited_only_to_the_last_test_of_the_leader(string target, string result)
    {
        await using var demo = await LocalDemo.CreateAsync();
        var page = (await demo.StartAsync("n1", "n2")).Page;
        var isLeader = target == "n1";
        await page.GetByLabel("Target").SelectOptionAsync(new SelectOptionValue { Label = target });
        await page.GetByLabel("Duration").SelectOptionAsync(isLeader ? "120" : "10");
        await Button(page, isLeader ? "Pause renewals" : "Disconnect from store").ClickAsync();
        await AspireRun.Expect(Result(page, 1)).ToHaveAttributeAsync("data-state", "watched");

        await page.GetByLabel("Target").SelectOptionAsync("leader");
        await Button(page, "Resign").ClickAsync();

        await AspireRun.Expect(Result(page, 2)).ToContainTextAsync("became leader");
        await AspireRun.Expect(Result(page, 1)).ToContainTextAsync(result);
        await AspireRun.Expect(Result(page, 1).Locator(".number")).ToHaveTextAsync("–");
    }

    [Fact]
    public async Task Restarted_and_new_workers_are_targets_without_a_reload()
    {
        await using var demo = await LocalDemo.CreateAsync();
        var page = (await demo.StartAsync("n1", "n2")).Page;
        var target = page.GetByLabel("Target");
        await target.SelectOptionAsync(new SelectOptionValue { Label = "n2" });
        await Button(page, "Kill process").ClickAsync();
        await demo.WaitForExitAsync("n2");

        demo.StartWorker("n2");
        await AspireRun.Expect(target.Locator("option[value^='n2#']"))
            .Not.ToHaveAttributeAsync("value", await target.InputValueAsync());
        // This name sorts first, so it changes the position of the selected target.
        demo.StartWorker("n0");
        await AspireRun.Expect(target.Locator("option")).ToHaveCountAsync(4);
        await AspireRun.Expect(target.Locator("option:checked")).ToHaveTextAsync("n2");
        await Button(page, "Kill process").ClickAsync();

        await demo.WaitForExitAsync("n2");
        await AspireRun.Expect(Result(page, 2).Locator(".node")).ToHaveTextAsync("n2");
        await AspireRun.Expect(page.Locator("#said")).ToBeEmptyAsync();
    }

    [Fact]
    public async Task A_double_click_resigns_once_even_if_the_response_arrives_between_the_clicks()
    {
        await using var demo = await LocalDemo.CreateAsync();
        var page = (await demo.StartAsync("n1")).Page;
        var nonce = page.Locator(".drills input[name=number]");
        var first = await nonce.InputValueAsync();
        await Button(page, "Resign").ClickAsync();
        await AspireRun.Expect(nonce).Not.ToHaveValueAsync(first);

        await page.Mouse.DownAsync(new() { ClickCount = 2 });
        await page.Mouse.UpAsync(new() { ClickCount = 2 });

        await Button(page, "Pause alerts").ClickAsync();
        await AspireRun.Expect(Button(page, "Resume alerts")).ToBeVisibleAsync();
        await AspireRun.Expect(page.Locator("[data-drill] th")).ToHaveTextAsync(["Resign"]);
    }

    [Fact]
    public async Task Run_all_tests_says_that_it_waits_for_another_candidate_and_the_table_has_the_scorecards_bound()
    {
        await using var demo = await LocalDemo.CreateAsync();
        demo.LeaseDuration = "6s";
        var page = (await demo.StartAsync("n1")).Page;
        var banner = page.Locator(".status-banner");

        await Button(page, "Run all tests").ClickAsync();

        await AspireRun.Expect(banner).ToContainTextAsync("0 of 4 tests completed");
        await AspireRun.Expect(banner).ToContainTextAsync("another candidate");
        demo.StartWorker("n2");
        await AspireRun.Expect(banner).ToContainTextAsync("1 of 4 tests completed");
        var shown = await Result(page, 1).Locator(".number").InnerTextAsync();
        await page.GotoAsync(new Uri(demo.AdminLink, "/scorecard.md").ToString());
        var bound = Regex.Match(await page.InnerTextAsync("body"), @"\| Resign \| ([\d.]+ m?s) \|").Groups[1].Value;
        Assert.Equal($"at most {bound}", shown);
    }

    private static ILocator Button(IPage page, string name) => page.GetByRole(AriaRole.Button, new() { Name = name });

    private static ILocator Result(IPage page, int number) => page.Locator($"[data-drill='{number}']");
}
