using System.Text.RegularExpressions;
using AspireElection.Dashboard.Tests.Browsing;

namespace AspireElection.Dashboard.Tests;

/// <summary>What the page shows of a real election, on each store that the topology starts a server for.</summary>
public abstract partial class ElectionPageTests(ElectionRun run, ITestOutputHelper output)
{
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);

    [Fact, FullTier]
    public async Task The_page_loads_in_under_a_second()
    {
        await run.AgreeAsync();
        await using var page = await run.OpenAsync();
        var times = new List<double>();
        for (var i = 0; i < 5; i++)
        {
            await page.Page.ReloadAsync();
            times.Add(await page.AskAsync<double>("performance.getEntriesByType('navigation')[0].loadEventEnd"));
        }

        output.WriteLine($"{run.Store}: loaded in {string.Join(", ", times.Select(t => $"{t:0}"))} ms");
        // The quickest of five: a machine that is busy with something else says nothing about the page.
        Assert.InRange(times.Min(), 1, s_second.TotalMilliseconds);
        page.AssertNothingWentWrong();
    }

    [Fact]
    public async Task The_page_shows_the_leader_and_its_term()
    {
        var leader = (await run.AgreeAsync()).Single(v => v.IsLeader);
        await using var page = await run.OpenAsync();

        var shown = await page.UntilShowsAsync("the leader and its term", s => s.Leader == leader.NodeId && s.Term == leader.Term);
        Assert.Contains(leader.NodeId, shown.Sentence, StringComparison.Ordinal);
        Assert.Contains(leader.NodeId, await page.Page.TitleAsync(), StringComparison.Ordinal);
        page.AssertNothingWentWrong();
    }

    [Fact]
    public async Task Killing_the_leader_with_the_button_shows_its_successor_and_the_gap()
    {
        var before = (await run.AgreeAsync()).Single(v => v.IsLeader);
        await using var page = await run.OpenSettledAsync(admin: false);
        await using var admin = await run.OpenSettledAsync();

        Assert.Equal(0, await KillButton(page).CountAsync());
        await KillButton(admin).ClickAsync();
        var shown = await page.UntilShownAsync("the next leader", s => s.Term > before.Term);
        var gap = await page.UntilShownAsync(
            $"for how long nobody led before term {shown.Term}", s => s.Term == shown.Term && s.Transition.Contains($"term …{shown.Term % 10_000:0000}", StringComparison.Ordinal) && TellsGap(s));
        var after = (await run.AgreeAsync(afterTerm: before.Term)).Single(v => v.IsLeader);

        Assert.Equal((after.NodeId, after.Term), (shown.Leader, shown.Term));
        Assert.NotEqual(before.NodeId, after.NodeId);
        Assert.Contains(before.NodeId, gap.Transition, StringComparison.Ordinal);
        var late = shown.When - after.Leader!.Since;
        var told = gap.When - after.Leader.Since;
        output.WriteLine($"{run.Store}: the new leader was shown {late.TotalMilliseconds:0} ms after its term began, the gap after {told.TotalMilliseconds:0} ms: {gap.Transition}");
        if (TimingBounds.Enforced)
        {
            Assert.True(late < Bound, $"the new leader was shown {late.TotalMilliseconds:0} ms after its term began, which is over {Bound.TotalMilliseconds:0}");
            Assert.True(told < Bound, $"the gap was shown {told.TotalMilliseconds:0} ms after the term began, which is over {Bound.TotalMilliseconds:0}");
        }

        var drill = await admin.UntilShowsAsync("the result of the drill", s => s.Drill.Contains($"leads in term …{after.Term % 10_000:0000}", StringComparison.Ordinal));
        output.WriteLine($"{run.Store}: {drill.Drill}");
        Assert.Contains(before.NodeId, drill.Drill, StringComparison.Ordinal);
        page.AssertNothingWentWrong();
        admin.AssertNothingWentWrong();
        if (!Screenshot.IsWanted || run.Store != "redis") return;
        await admin.Page.GetByRole(AriaRole.Link, new() { Name = "1 min" }).ClickAsync();
        await admin.UntilShowsAsync("the page of a minute", s => s.Leader == after.NodeId);
        await Screenshot.TakeAsync(admin.Page, "election-page", height: 1100);
    }

    /// <summary>A second, where each core has one thing to do; as much longer as more wait for it. The new leader needs a core, too, before there is something to show.</summary>
    private static TimeSpan Bound => s_second * Math.Max(1, BusyOnes() / Environment.ProcessorCount);

    /// <summary>How many threads of this machine ran or wanted to in the last minute.</summary>
    private static double BusyOnes() =>
        double.Parse(File.ReadAllText("/proc/loadavg").Split(' ')[0], System.Globalization.CultureInfo.InvariantCulture);

    private static ILocator KillButton(ElectionPage page) => page.Page.GetByRole(AriaRole.Button, new() { Name = "Kill the process" });

    /// <summary>As in: node-2 led 1.9 s later.</summary>
    private static bool TellsGap(Shown shown) => GapInWords().IsMatch(shown.Transition);

    [GeneratedRegex(@" led [0-9.a-z ]+ m?s later")]
    private static partial Regex GapInWords();

    [Fact]
    public async Task A_store_that_is_stopped_is_told_and_so_is_its_return()
    {
        await using var page = await run.OpenSettledAsync();

        await run.CommandServerAsync(KnownResourceCommands.StopCommand);
        var away = await page.UntilShownAsync("the store is away", s => s.Condition == "unreachable");
        Assert.Contains(run.Store, away.Sentence, StringComparison.Ordinal);
        await run.CommandServerAsync(KnownResourceCommands.StartCommand);
        var back = await page.UntilShownAsync(
            "somebody leads again", s => s.Leader is not ("" or "nobody") && s.Condition is "fine" or "attention", since: away.When);

        output.WriteLine($"{run.Store}: away from {away.When:HH:mm:ss.fff} to {back.When:HH:mm:ss.fff}");
        page.AssertNothingWentWrong();
    }
}

[Collection("redis")]
public sealed class RedisPageTests(RedisRun run, ITestOutputHelper output) : ElectionPageTests(run, output);

[Collection("postgres"), FullTier]
public sealed class PostgresPageTests(PostgresRun run, ITestOutputHelper output) : ElectionPageTests(run, output);
