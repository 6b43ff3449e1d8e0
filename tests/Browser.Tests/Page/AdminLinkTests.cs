using AspireElection.Tests.AppHost;

namespace AspireElection.Tests.Page;

/// <summary>Tests the admin link of an election page that was started by hand.</summary>
public sealed class AdminLinkTests
{
    [Fact]
    public async Task Open_pages_keep_their_access_after_a_restart_and_lose_their_buttons_with_a_new_token()
    {
        await using var demo = await LocalDemo.CreateAsync();
        var page = (await demo.StartAsync("n1")).Page;
        var jobPage = await page.Context.NewPageAsync();
        await jobPage.GotoAsync(new Uri(demo.AdminLink, "/job?election=leader-election-demo&job=alerts").ToString());
        IPage[] open = [page, jobPage];
        await AspireRun.Expect(PauseButton(jobPage)).ToBeVisibleAsync();

        await demo.RestartPageAsync();

        await PauseButton(page).ClickAsync();
        await AspireRun.Expect(page.Locator(".health")).ToContainTextAsync("1 job paused");
        var second = (await demo.OpenAsync(demo.AdminLink)).Page;
        await second.GetByRole(AriaRole.Button, new() { Name = "Resume alerts" }).ClickAsync();
        await AspireRun.Expect(page.Locator(".health")).Not.ToContainTextAsync("paused");

        demo.Variables["DASHBOARD_ADMIN_TOKEN"] = "another-token-of-the-page";
        await demo.RestartPageAsync();

        await AspireRun.Expect(page.GetByText("This page is read-only for you")).ToBeVisibleAsync();
        foreach (var each in open)
            await AspireRun.Expect(PauseButton(each)).ToBeHiddenAsync();
    }

    [Fact]
    public async Task A_page_that_other_machines_can_reach_shows_job_errors_only_after_its_printed_link()
    {
        await using var demo = await LocalDemo.CreateAsync();
        // The manifest sets a host name and no token.
        demo.Variables["DASHBOARD_HOSTS"] = "elections.example.org";
        demo.Variables["DASHBOARD_ADMIN_TOKEN"] = null;
        await demo.StartPageAsync();
        demo.StartWorker("n1");

        var stranger = (await demo.OpenAsync(new Uri(demo.AdminLink, "/"))).Page;
        await AspireRun.Expect(stranger.GetByText("opens only with its admin link")).ToBeVisibleAsync();

        var reader = (await demo.OpenAsync(new Uri(await demo.WaitForLineAsync("dashboard-admin: ")))).Page;
        Assert.DoesNotContain("token", reader.Url, StringComparison.Ordinal);
        await AspireRun.Expect(reader.Locator("#link-text")).ToHaveTextAsync("live");
        await reader.GetByRole(AriaRole.Link, new() { Name = "alerts", Exact = true }).ClickAsync();
        await AspireRun.Expect(reader.Locator("#recent")).ToContainTextAsync("n1");
        await AspireRun.Expect(PauseButton(reader)).ToHaveCountAsync(0);
        Assert.Equal(403, (await stranger.GotoAsync(reader.Url))!.Status);
    }

    private static ILocator PauseButton(IPage page) => page.GetByRole(AriaRole.Button, new() { Name = "Pause alerts" });
}
