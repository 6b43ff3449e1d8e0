using AspireElection.Tests.AppHost;
using AspireElection.Tests.Browsing;

namespace AspireElection.Tests.Page;

/// <summary>
/// Tests the page on small and large screens, in both color schemes, by keyboard, with axe-core and without JavaScript.
/// </summary>
[Collection("redis")]
public sealed class AccessibilityTests(RedisRun run, ITestOutputHelper output)
{
    [Theory]
    [InlineData(360, ColorScheme.Dark)]
    [InlineData(1600, ColorScheme.Light)]
    public async Task Page_has_no_overflow_low_contrast_or_accessibility_violations(int width, ColorScheme scheme)
    {
        await using var page = await run.OpenSettledAsync(width, scheme);

        Findings.AssertNone("Horizontal overflow", await page.EvaluateAsync<string[]>("reader.horizontalOverflow()"));
        var contrast = await page.EvaluateAsync<Contrast>("reader.contrast()");
        output.WriteLine($"{width} px, {scheme}: {contrast.Count} texts, minimum contrast {contrast.Min:0.00} : 1");
        Assert.True(contrast.Count > 40, $"only {contrast.Count} texts were checked");
        Findings.AssertNone("Insufficient contrast", contrast.Found);
        Findings.AssertNone("Accessibility violations", await Accessibility.ViolationsAsync(page));
        page.AssertNoBrowserErrors();
    }

    [Theory]
    [InlineData(360, ColorScheme.Light)]
    [InlineData(1600, ColorScheme.Dark)]
    public Task Page_has_no_overflow_or_accessibility_violations_with_the_color_schemes_swapped(
        int width, ColorScheme scheme) =>
        Page_has_no_overflow_low_contrast_or_accessibility_violations(width, scheme);

    [Theory]
    [InlineData(1280, 720, true)]
    [InlineData(1280, 720, false)]
    [InlineData(360, 640, true)]
    [InlineData(360, 640, false)]
    public async Task Failover_tests_panel_and_the_status_heading_are_visible_without_scrolling(
        int width, int height, bool admin)
    {
        await using var page = await run.OpenSettledAsync(width, admin: admin);
        await page.Page.SetViewportSizeAsync(width, height);

        var tests = page.Page.GetByRole(AriaRole.Region, new() { Name = "Failover tests", Exact = true });
        await AspireRun.Expect(tests).ToBeInViewportAsync(new() { Ratio = 1 });
        await AspireRun.Expect(page.Page.Locator("h1")).ToBeInViewportAsync(new() { Ratio = 1 });
        await AspireRun.Expect(tests).ToContainTextAsync(admin ? "Kill process" : "To give commands, sign in");
        page.AssertNoBrowserErrors();
    }

    [Fact]
    public async Task Every_control_is_reachable_by_keyboard_and_has_a_visible_focus_ring()
    {
        await using var page = await run.OpenSettledAsync();
        var expected = await page.EvaluateAsync<Target[]>("reader.focusables()");
        Assert.NotEmpty(expected);

        var reached = new Dictionary<int, Focus>();
        for (var press = 0; press < 2 * expected.Length + 10 && !expected.All(w => reached.ContainsKey(w.Id)); press++)
        {
            await page.Page.Keyboard.PressAsync("Tab");
            foreach (var focus in await page.EvaluateAsync<Focus[]>("reader.focused()")) reached[focus.Id] = focus;
        }

        output.WriteLine(
            $"{reached.Count} of {expected.Length} controls reached by keyboard: " +
            $"{string.Join("; ", reached.Values.Select(f => $"{f.Name} {f.Ring:0.0}"))}");
        // The row of a node that an earlier test killed may have disappeared in the meantime.
        var remaining = (await page.EvaluateAsync<Target[]>("reader.focusables()")).Select(t => t.Id).ToHashSet();
        expected = [.. expected.Where(w => remaining.Contains(w.Id))];
        Assert.NotEmpty(expected);
        Assert.All(expected, w => Assert.True(reached.ContainsKey(w.Id), $"not reached: {w.Name}"));
        Assert.All(reached.Values, f => Assert.True(f.Ring >= 3, $"the focus ring is not visible: {f}"));
        page.AssertNoBrowserErrors();
    }

    [Fact]
    public async Task Page_shows_the_current_state_without_JavaScript()
    {
        var leader = (await run.AgreeAsync()).Single(v => v.IsLeader);
        // This page is rendered only once, and its server can learn of a new leader later than the workers do.
        await run.Topology.WaitUntilPageShowsAsync(leader);
        await using var page = await run.OpenAsync(script: false);

        var board = await page.Page.Locator("#board").InnerTextAsync();
        Assert.Contains(leader.NodeId, board, StringComparison.Ordinal);
        Assert.Contains($"{leader.Term}", board, StringComparison.Ordinal);
        Assert.Contains(leader.NodeId, await page.Page.Locator("h1").InnerTextAsync(), StringComparison.Ordinal);
        Assert.Contains(
            "Without JavaScript", await page.Page.Locator("noscript").InnerTextAsync(), StringComparison.Ordinal);
        page.AssertNoBrowserErrors();
    }

    private sealed record Contrast(double Min, int Count, string[] Found);

    private sealed record Target(int Id, string Name);

    private sealed record Focus(int Id, string Name, double Ring);
}
