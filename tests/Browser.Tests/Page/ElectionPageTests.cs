using System.Text.RegularExpressions;
using AspireElection.Tests.Browsing;

namespace AspireElection.Tests.Page;

/// <summary>Tests the page against a real election, on each store for which the topology starts a server.</summary>
public abstract partial class ElectionPageTests(ElectionRun run, ITestOutputHelper output)
{
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);

    [Fact, Suite(TestSuite.Timing)]
    public async Task Page_loads_in_under_a_second()
    {
        await run.AgreeAsync();
        await using var page = await run.OpenAsync();
        var times = new List<double>();
        for (var i = 0; i < 5; i++)
        {
            await page.Page.ReloadAsync();
            times.Add(await page.EvaluateAsync<double>("performance.getEntriesByType('navigation')[0].loadEventEnd"));
        }

        output.WriteLine($"{run.Store}: loaded in {string.Join(", ", times.Select(t => $"{t:0}"))} ms");
        // The fastest of five loads is used, because a load on a busy machine does not measure the page.
        Assert.InRange(times.Min(), 1, s_second.TotalMilliseconds);
        page.AssertNoBrowserErrors();
    }

    [Fact]
    public async Task Page_shows_the_leader_and_its_term()
    {
        var leader = (await run.AgreeAsync()).Single(v => v.IsLeader);
        await using var page = await run.OpenAsync();

        // After another test has restarted the store, the page can show the leader while it still reports the outage.
        var shown = await page.WaitForCurrentStateAsync("the leader and its term", s =>
            s.Leader == leader.NodeId && s.Term == leader.Term && s.Condition != "unreachable");
        Assert.Contains(leader.NodeId, shown.Sentence, StringComparison.Ordinal);
        Assert.Contains(leader.NodeId, await page.Page.TitleAsync(), StringComparison.Ordinal);
        page.AssertNoBrowserErrors();
    }

    [Fact, AlsoTimed]
    public async Task Kill_button_causes_a_failover_and_the_page_shows_the_new_leader_and_the_leaderless_time()
    {
        var before = (await run.AgreeAsync()).Single(v => v.IsLeader);
        await using var page = await run.OpenSettledAsync(admin: false);
        await using var admin = await run.OpenSettledAsync();

        Assert.Equal(0, await KillButton(page).CountAsync());
        await KillButton(admin).ClickAsync();
        var shown = await page.WaitForRecordedStateAsync("the next leader", s => s.Term > before.Term);
        var gap = await page.WaitForRecordedStateAsync(
            $"the leaderless time before term {shown.Term}",
            s => s.Term == shown.Term && s.TransitionTerm == shown.Term && ShowsGap(s));
        var after = (await run.AgreeAsync(afterTerm: before.Term)).Single(v => v.IsLeader);

        Assert.Equal((after.NodeId, after.Term), (shown.Leader, shown.Term));
        Assert.NotEqual(before.NodeId, after.NodeId);
        Assert.Contains(before.NodeId, gap.Transition, StringComparison.Ordinal);
        var leaderDelay = shown.When - after.Leader!.Since;
        var gapDelay = gap.When - after.Leader.Since;
        output.WriteLine(
            $"{run.Store}: the new leader was shown {leaderDelay.TotalMilliseconds:0} ms after its term began, " +
            $"the gap after {gapDelay.TotalMilliseconds:0} ms: {gap.Transition}");
        if (TimingBounds.Enforced)
        {
            Assert.True(
                leaderDelay < MaxDelay,
                $"the new leader was shown {leaderDelay.TotalMilliseconds:0} ms after its term began, " +
                $"but the limit is {MaxDelay.TotalMilliseconds:0} ms");
            Assert.True(
                gapDelay < MaxDelay,
                $"the gap was shown {gapDelay.TotalMilliseconds:0} ms after the term began, " +
                $"but the limit is {MaxDelay.TotalMilliseconds:0} ms");
        }

        var result = await admin.WaitForCurrentStateAsync("the result of the failover test", s =>
            s.Command.Contains($"{after.NodeId} became leader", StringComparison.Ordinal));
        output.WriteLine($"{run.Store}: {result.Command}");
        Assert.Contains(before.NodeId, result.Command, StringComparison.Ordinal);
        page.AssertNoBrowserErrors();
        admin.AssertNoBrowserErrors();
        if (!Screenshot.IsRequested || run.Store != "redis") return;
        await TakeScreenshotAsync(admin, after.Term);
    }

    /// <summary>Adds a planned handover to the timeline and captures the page for the docs.</summary>
    private async Task TakeScreenshotAsync(ElectionPage admin, long term)
    {
        // The delays give each leader a visible share of the timeline.
        var termLength = TimeSpan.FromSeconds(12);
        await Task.Delay(termLength);
        await admin.Page.GetByRole(AriaRole.Button, new() { Name = "Resign" }).ClickAsync();
        await run.AgreeAsync(afterTerm: term);
        await Task.Delay(termLength);
        await admin.Page.Mouse.MoveAsync(0, 0);
        var last = (await admin.Page.Locator("section.partitions").First.BoundingBoxAsync())!;
        await Screenshot.TakeAsync(admin.Page, "election-page", height: (int)(last.Y + last.Height));
    }

    /// <summary>
    /// The time allowed for the page to show a new leader: one second, scaled by the load per core, because the new
    /// leader also needs CPU time before there is anything to show.
    /// </summary>
    private static TimeSpan MaxDelay => s_second * Math.Max(1, LoadAverage() / Environment.ProcessorCount);

    /// <summary>The one-minute load average of this machine.</summary>
    private static double LoadAverage() =>
        double.Parse(
            File.ReadAllText("/proc/loadavg").Split(' ')[0], System.Globalization.CultureInfo.InvariantCulture);

    private static ILocator KillButton(ElectionPage page) =>
        page.Page.GetByRole(AriaRole.Button, new() { Name = "Kill process" });

    /// <summary>
    /// Whether the newest leader change shows the leaderless time, as in "node-2 took over after 1.9 s".
    /// </summary>
    private static bool ShowsGap(PageState shown) => GapPattern().IsMatch(shown.Transition);

    [GeneratedRegex(@" took over [0-9.a-z ]+ m?s")]
    private static partial Regex GapPattern();

    [Fact]
    public async Task Page_reports_a_store_outage_and_the_recovery()
    {
        await using var page = await run.OpenSettledAsync();

        await run.CommandServerAsync(KnownResourceCommands.StopCommand);
        var outage =
            await page.WaitForRecordedStateAsync("the store is unavailable", s => s.Condition == "unreachable");
        Assert.Contains(run.Store, outage.Sentence, StringComparison.Ordinal);
        await run.CommandServerAsync(KnownResourceCommands.StartCommand);
        var recovery = await page.WaitForRecordedStateAsync(
            "there is a leader again",
            s => s.Leader is not ("" or "none") && s.Condition is "fine" or "attention",
            since: outage.When);

        var states = await page.EvaluateAsync<PageState[]>("window.states");
        Assert.DoesNotContain(states, state => state.Board.Contains("no workers are running"));
        output.WriteLine($"{run.Store}: unavailable from {outage.When:HH:mm:ss.fff} to {recovery.When:HH:mm:ss.fff}");
        page.AssertNoBrowserErrors();
    }
}

[Collection("redis")]
public sealed class RedisPageTests(RedisRun run, ITestOutputHelper output) : ElectionPageTests(run, output);

[Collection("postgres")]
public sealed class PostgresPageTests(PostgresRun run, ITestOutputHelper output) : ElectionPageTests(run, output);
