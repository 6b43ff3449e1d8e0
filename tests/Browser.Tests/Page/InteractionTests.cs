using AspireElection.Tests.AppHost;

namespace AspireElection.Tests.Page;

/// <summary>Tests user interactions, and that live updates do not disturb them.</summary>
[Collection("redis")]
public sealed class InteractionTests(RedisRun run)
{
    [Fact]
    public async Task An_admin_pauses_a_job_on_its_page_and_both_pages_show_the_user()
    {
        await using var page = await run.OpenSettledAsync();
        await page.Page.GetByRole(AriaRole.Link, new() { Name = "alerts", Exact = true }).ClickAsync();
        await AspireRun.Expect(page.Page.Locator("#recent")).ToContainTextAsync("worker-");

        await page.Page.GetByRole(AriaRole.Button, new() { Name = "Pause alerts" }).ClickAsync();

        const string User = "an admin of the election page";
        await AspireRun.Expect(page.Page.Locator(".facts")).ToContainTextAsync(User);
        await page.Page.GetByRole(AriaRole.Link, new() { Name = "Election page" }).ClickAsync();
        await AspireRun.Expect(page.Page.Locator(".jobs")).ToContainTextAsync(User);
        await page.Page.GetByRole(AriaRole.Button, new() { Name = "Resume alerts" }).ClickAsync();
        await AspireRun.Expect(page.Page.Locator(".jobs")).Not.ToContainTextAsync("paused");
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
        var receipt = page.Page.Locator("#receipt");
        await AspireRun.Expect(receipt).ToContainTextAsync("stale-members");
        // A form can be submitted only once. Its new nonce arrives in a separate request, possibly after the result of
        // the submission is shown.
        await Wait.UntilAsync<string>("a renewed form", AspireRun.WaitTimeout, async () =>
            (await FormNonceAsync() != nonce ? "yes" : null, "the form is unchanged"));
        await AspireRun.Expect(button).ToBeFocusedAsync();
        var second = await page.Page.RunAndWaitForResponseAsync(
            () => page.Page.Keyboard.PressAsync("Enter"), response => response.Request.Method == "POST");
        // A duplicate would get the status 204.
        Assert.Equal(200, second.Status);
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
        var commands = await page.Page.Locator("[data-drill]").CountAsync();
        await page.Page.GetByRole(AriaRole.Button, new() { Name = "Kill process" }).ClickAsync();
        Assert.Contains("Kill process?", Assert.Single(page.Confirmations), StringComparison.Ordinal);
        Assert.Equal(commands, await page.Page.Locator("[data-drill]").CountAsync());
        Assert.Equal(leader.Term, (await run.AgreeAsync()).Single(v => v.IsLeader).Term);
    }

    [Fact]
    public async Task The_timeline_is_on_the_first_screen_and_a_phone_shows_the_status_before_the_buttons()
    {
        await using var page = await run.OpenSettledAsync(width: 1366);
        await page.Page.SetViewportSizeAsync(1366, 850);
        var kill = page.Page.GetByRole(AriaRole.Button, new() { Name = "Kill process" });
        await AspireRun.Expect(kill).ToBeInViewportAsync();
        await AspireRun.Expect(page.Page.Locator(".lane-texts")).ToBeInViewportAsync(new() { Ratio = 0.99f });

        await page.Page.SetViewportSizeAsync(390, 850);

        var status = (await page.Page.Locator(".status-banner").BoundingBoxAsync())!;
        var election = (await page.Page.Locator("#board .card").First.BoundingBoxAsync())!;
        Assert.InRange((await kill.BoundingBoxAsync())!.Y, status.Y + status.Height, election.Y);
        await kill.ClickAsync(new() { Trial = true });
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
