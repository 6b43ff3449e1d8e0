namespace AspireElection.Dashboard.Tests;

/// <summary>Tests user interactions, and that live updates do not disturb them.</summary>
[Collection("redis")]
public sealed class InteractionTests(RedisRun run)
{
    [Fact, AlsoTimed]
    public async Task Selected_job_run_shows_its_details_and_stays_selected_during_updates()
    {
        await using var page = await run.OpenSettledAsync(admin: false);
        var bars = page.Page.Locator("fieldset.bars", new() { HasText = "alerts" });
        await AspireRun.Expect(bars.Locator("label").First).ToBeVisibleAsync();
        await bars.Locator("label").Last.ClickAsync();
        var details = bars.Locator("p:visible");
        await AspireRun.Expect(details).ToContainTextAsync("done on worker-");
        var text = await details.InnerTextAsync();
        // Counting the bars would not detect a new job run, because only the most recent runs are drawn as bars.
        var newest = await bars.Locator("label").Last.GetAttributeAsync("for");
        await Wait.UntilAsync<string>("another run", TimingBounds.Limit(TimeSpan.FromSeconds(30)), async () =>
            (await bars.Locator("label").Last.GetAttributeAsync("for") != newest ? "yes" : null, "no other run"));
        Assert.Equal(text, await details.InnerTextAsync());
        page.AssertNoBrowserErrors();
    }

    [Fact]
    public async Task Run_now_button_starts_the_job_and_keeps_the_focus()
    {
        await using var page = await run.OpenSettledAsync();
        var button = page.Page.GetByRole(AriaRole.Button, new() { Name = "Run now stale-members" });
        var nonce = await FormNonceAsync();
        await button.FocusAsync();
        await page.Page.Keyboard.PressAsync("Enter");
        await page.WaitForCurrentStateAsync(
            "the job request is accepted",
            s =>
                s.Drill.Contains("Run now: stale-members", StringComparison.Ordinal) &&
                s.Drill.Contains("accepted the job", StringComparison.Ordinal));
        // A form can be submitted only once. Its new nonce arrives in a separate request, possibly after the result of
        // the submission is shown.
        await Wait.UntilAsync<string>("a renewed form", AspireRun.WaitTimeout, async () =>
            (await FormNonceAsync() != nonce ? "yes" : null, "the form is unchanged"));
        await AspireRun.Expect(button).ToBeFocusedAsync();
        await page.Page.Keyboard.PressAsync("Enter");
        await AspireRun.Expect(page.Page.Locator("[data-drill]", new() { HasText = "Run now: stale-members" }))
            .ToHaveCountAsync(2);
        page.AssertNoBrowserErrors();

        Task<string> FormNonceAsync() => button.EvaluateAsync<string>("button => button.form.elements.number.value");
    }

    [Fact]
    public async Task Pause_button_becomes_Resume_and_keeps_the_focus()
    {
        await using var page = await run.OpenSettledAsync();
        var pause = page.Page.GetByRole(AriaRole.Button, new() { Name = "Pause cache-warming" });
        var resume = page.Page.GetByRole(AriaRole.Button, new() { Name = "Resume cache-warming" });
        await pause.ClickAsync();
        await AspireRun.Expect(resume).ToBeFocusedAsync();
        await resume.ClickAsync();
        await AspireRun.Expect(pause).ToBeFocusedAsync();
        page.AssertNoBrowserErrors();
    }

    [Fact]
    public async Task Kill_button_does_nothing_if_the_confirmation_is_dismissed()
    {
        var leader = (await run.AgreeAsync()).Single(v => v.IsLeader);
        await using var page = await run.OpenSettledAsync();
        page.AcceptsConfirmations = false;
        var drills = await page.Page.Locator("[data-drill]").CountAsync();
        await page.Page.GetByRole(AriaRole.Button, new() { Name = "Kill process" }).ClickAsync();
        Assert.Contains("Kill process?", Assert.Single(page.Confirmations), StringComparison.Ordinal);
        Assert.Equal(drills, await page.Page.Locator("[data-drill]").CountAsync());
        Assert.Equal(leader.Term, (await run.AgreeAsync()).Single(v => v.IsLeader).Term);
    }

    [Fact]
    public async Task First_tab_stop_is_a_link_that_skips_to_the_elections()
    {
        await using var page = await run.OpenSettledAsync(admin: false);
        await page.Page.Keyboard.PressAsync("Tab");
        await AspireRun.Expect(page.Page.Locator(".skip")).ToBeFocusedAsync();
        await page.Page.Keyboard.PressAsync("Enter");
        await AspireRun.Expect(page.Page.Locator("#board")).ToBeFocusedAsync();
    }
}
