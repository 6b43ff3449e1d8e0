namespace AspireElection.Tests.AppHost;

/// <summary>Tests the admin link that the AppHost prints, together with the real Aspire dashboard.</summary>
[Collection("aspire")]
public sealed class AspireAdminLinkTests(AspireRun run)
{
    [Fact]
    public async Task Links_of_the_Aspire_dashboard_keep_the_commands_and_the_admin_link_survives_a_restart()
    {
        await run.ElectionAsync();
        var link = await run.WaitForAdminLinkAsync();
        var admin = await run.Browser.NewPageAsync();
        await admin.GotoAsync(link);
        await AspireRun.Expect(Button(admin, "Kill process")).ToBeVisibleAsync();
        var aspire = await run.OpenAsync("/");
        await aspire.SetViewportSizeAsync(1280, 960);

        await FollowAsync(aspire, "alerts", "Runs", admin);
        await AspireRun.Expect(Button(admin, "Pause alerts")).ToBeVisibleAsync();
        await FollowAsync(aspire, "dashboard", "Election", admin);
        await AspireRun.Expect(Button(admin, "Kill process")).ToBeVisibleAsync();
        await admin.CloseAsync();

        await AspireRun.ClickCommandAsync(aspire, "dashboard", "Stop");
        await AspireRun.ClickCommandAsync(aspire, "dashboard", "Start");

        using var otherBrowser = new HttpClient { Timeout = TimeSpan.FromSeconds(5) };
        await Wait.UntilAsync("the link enables the commands", AspireRun.WaitTimeout, async () =>
        {
            var html = await otherBrowser.GetStringAsync(link);
            return (html.Contains("Kill process", StringComparison.Ordinal) ? html : null, html);
        });
        await aspire.CloseAsync();
    }

    private static async Task FollowAsync(IPage aspire, string resource, string name, IPage tab)
    {
        var link = AspireRun.RowOf(aspire, resource).GetByRole(AriaRole.Link, new() { Name = name, Exact = true });
        await tab.GotoAsync((await link.GetAttributeAsync("href"))!);
    }

    private static ILocator Button(IPage page, string name) => page.GetByRole(AriaRole.Button, new() { Name = name });
}
