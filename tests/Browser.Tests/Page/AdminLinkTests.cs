using AspireElection.Tests.AppHost;

namespace AspireElection.Tests.Page;

/// <summary>Tests the admin link of an election page that was started by hand.</summary>
public sealed class AdminLinkTests
{
    [Fact]
    public async Task After_a_restart_a_used_link_is_refused_and_open_pages_lead_to_the_new_one()
    {
        await using var demo = await LocalDemo.CreateAsync();
        var page = (await demo.StartAsync("n1")).Page;
        var jobPage = await page.Context.NewPageAsync();
        await jobPage.GotoAsync(new Uri(demo.AdminLink, "/job?election=leader-election-demo&job=alerts").ToString());
        IPage[] open = [page, jobPage];
        await AspireRun.Expect(PauseButton(jobPage)).ToBeVisibleAsync();

        await demo.RestartPageAsync();

        var stranger = (await demo.OpenAsync(demo.AdminLink)).Page;
        await AspireRun.Expect(stranger.Locator("h1")).ToContainTextAsync("already used");
        foreach (var each in open)
        {
            await AspireRun.Expect(each.GetByText("Open the newest dashboard-admin: link")).ToBeVisibleAsync();
            await AspireRun.Expect(PauseButton(each)).ToBeHiddenAsync();
        }

        var tab = await page.Context.NewPageAsync();
        await tab.GotoAsync(await demo.WaitForLineAsync("dashboard-admin: "));
        foreach (var each in open)
            await AspireRun.Expect(PauseButton(each)).ToBeVisibleAsync();

        await PauseButton(page).ClickAsync();
        await AspireRun.Expect(page.Locator(".health")).ToContainTextAsync("1 job paused");
    }

    private static ILocator PauseButton(IPage page) => page.GetByRole(AriaRole.Button, new() { Name = "Pause alerts" });
}
