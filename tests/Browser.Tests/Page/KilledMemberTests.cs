using AspireElection.Tests.AppHost;

namespace AspireElection.Tests.Page;

/// <summary>Tests what the page says of a process that was killed, and whose record the store still has.</summary>
public sealed class KilledMemberTests
{
    /// <summary>Longer than a test, so that no heartbeat becomes late by itself.</summary>
    private const string LongLease = "5m";

    [Fact]
    public async Task A_follower_that_a_test_has_killed_is_neither_a_follower_nor_current()
    {
        await using var demo = await LocalDemo.CreateAsync();
        demo.LeaseDuration = LongLease;
        var page = (await demo.StartAsync("n1", "n2")).Page;
        await AspireRun.Expect(Cell(page, "n2", "Heartbeat")).ToHaveTextAsync("current");

        await page.GetByLabel("Target").SelectOptionAsync(new SelectOptionValue { Label = "n2" });
        await Button(page, "Kill process").ClickAsync();
        await demo.WaitForExitAsync("n2");

        await AspireRun.Expect(Cell(page, "n2", "Role")).ToHaveTextAsync("killed");
        await AspireRun.Expect(Cell(page, "n2", "Heartbeat")).ToContainTextAsync("stopped, last seen");
        await AspireRun.Expect(page.Locator(".health")).ToContainTextAsync("2 nodes (1 unresponsive)");
    }

    [Fact]
    public async Task A_leader_that_crashes_before_its_first_heartbeat_as_leader_is_a_former_leader()
    {
        await using var demo = await LocalDemo.CreateAsync();
        demo.LeaseDuration = LongLease;
        var page = (await demo.StartAsync("n1", "n2")).Page;
        var leader = page.Locator(".leader .name");
        await Button(page, "Resign").ClickAsync();
        await AspireRun.Expect(leader).ToHaveTextAsync("n2");

        await demo.KillAsync("n2");

        await AspireRun.Expect(Cell(page, "n2", "Role")).ToHaveTextAsync("former leader");
        await AspireRun.Expect(Cell(page, "n2", "Heartbeat")).ToContainTextAsync("last seen");
    }

    [Fact]
    public async Task A_page_that_kills_its_own_process_says_so_before_it_disconnects()
    {
        await using var demo = await LocalDemo.CreateAsync();
        demo.LeaseDuration = "4s";
        var page = (await demo.StartQuorumAsync("n1")).Page;
        await AspireRun.Expect(page.Locator(".leader .name")).ToHaveTextAsync("n1");

        await Button(page, "Kill process").ClickAsync();

        await demo.WaitForExitAsync("n1");
        await AspireRun.Expect(page.Locator("#receipt")).ToContainTextAsync("Killing n1, which serves this page.");
        await AspireRun.Expect(page.Locator("#gone")).ToContainTextAsync("is not responding");
        await AspireRun.Expect(page.Locator("#said")).ToBeEmptyAsync();
    }

    private static ILocator Button(IPage page, string name) => page.GetByRole(AriaRole.Button, new() { Name = name });

    private static ILocator Cell(IPage page, string node, string column) =>
        page.Locator($"tr[id^='member-leader-election-demo-{node}#'] [data-label='{column}']");
}
