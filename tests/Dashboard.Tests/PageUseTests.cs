namespace AspireElection.Dashboard.Tests;

/// <summary>What people do on the page, and that it stays under their hands while it follows.</summary>
[Collection("redis")]
public sealed class PageUseTests(RedisRun run)
{
    [Fact]
    public async Task A_run_whose_bar_is_chosen_is_told_and_stays_so()
    {
        await using var page = await run.OpenSettledAsync(admin: false);
        var bars = page.Page.Locator("fieldset.bars", new() { HasText = "alerts" });
        await AspireRun.Expect(bars.Locator("label").First).ToBeVisibleAsync();
        await bars.Locator("label").Last.ClickAsync();
        var told = bars.Locator("p:visible");
        await AspireRun.Expect(told).ToContainTextAsync("done on worker-");
        var text = await told.InnerTextAsync();
        // Not by their number: only the last runs have a bar.
        var newest = await bars.Locator("label").Last.GetAttributeAsync("for");
        await Wait.UntilAsync<string>("another run", TimingBounds.Limit(TimeSpan.FromSeconds(30)), async () => (await bars.Locator("label").Last.GetAttributeAsync("for") != newest ? "yes" : null, "no other run"));
        Assert.Equal(text, await told.InnerTextAsync());
        page.AssertNothingWentWrong();
    }

    [Fact]
    public async Task A_job_runs_by_its_button_and_the_focus_stays_there()
    {
        await using var page = await run.OpenSettledAsync();
        var button = page.Page.GetByRole(AriaRole.Button, new() { Name = "Run now stale-members" });
        var number = await FormNumberAsync();
        await button.FocusAsync();
        await page.Page.Keyboard.PressAsync("Enter");
        await page.UntilShowsAsync("the job that was asked for", s => s.Drill.Contains("Run now: stale-members", StringComparison.Ordinal) && s.Drill.Contains("runs it", StringComparison.Ordinal));
        // A form can be submitted only once. Its new number arrives in a separate request, possibly after the drill is shown.
        await Wait.UntilAsync<string>("a renewed form", AspireRun.Limit, async () => (await FormNumberAsync() != number ? "yes" : null, "the form is unchanged"));
        await AspireRun.Expect(button).ToBeFocusedAsync();
        await page.Page.Keyboard.PressAsync("Enter");
        await AspireRun.Expect(page.Page.Locator("[data-drill]", new() { HasText = "Run now: stale-members" })).ToHaveCountAsync(2);
        page.AssertNothingWentWrong();

        Task<string> FormNumberAsync() => button.EvaluateAsync<string>("button => button.form.elements.number.value");
    }

    [Fact]
    public async Task Nobody_is_killed_before_the_question_is_answered()
    {
        var leader = (await run.AgreeAsync()).Single(v => v.IsLeader);
        await using var page = await run.OpenSettledAsync();
        page.Says = false;
        var drills = await page.Page.Locator("[data-drill]").CountAsync();
        await page.Page.GetByRole(AriaRole.Button, new() { Name = "Kill the process" }).ClickAsync();
        Assert.Contains("Kill the process?", Assert.Single(page.Questions), StringComparison.Ordinal);
        Assert.Equal(drills, await page.Page.Locator("[data-drill]").CountAsync());
        Assert.Equal(leader.Term, (await run.AgreeAsync()).Single(v => v.IsLeader).Term);
    }

    [Fact]
    public async Task The_first_stop_of_the_keyboard_leads_past_the_header()
    {
        await using var page = await run.OpenSettledAsync(admin: false);
        await page.Page.Keyboard.PressAsync("Tab");
        await AspireRun.Expect(page.Page.Locator(".skip")).ToBeFocusedAsync();
        await page.Page.Keyboard.PressAsync("Enter");
        await AspireRun.Expect(page.Page.Locator("#board")).ToBeFocusedAsync();
    }
}
