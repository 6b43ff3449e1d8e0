using System.Globalization;
using System.Text.RegularExpressions;
using AspireElection.Dashboard.Tests.Browsing;
using AspireElection.Tests.Machine;

namespace AspireElection.Dashboard.Tests;

/// <summary>What the page says in trouble, held against what an outside recorder saw.</summary>
public abstract partial class TroubleTests(ElectionRun run, ITestOutputHelper output)
{
    private static readonly TimeSpan s_tolerance = TimeSpan.FromSeconds(0.5);
    private static readonly TimeSpan s_rest = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_long = TimeSpan.FromSeconds(7);

    [Fact]
    public Task The_gap_after_a_killed_leader_is_the_one_that_was_seen() => CompareAsync(leader => run.SignalAsync(Signal.Kill, leader.NodeId));

    /// <summary>The page is amber while the lease runs, and counts down.</summary>
    [Fact]
    public async Task A_leader_that_stands_still_is_doubted_at_once_and_its_gap_is_the_one_that_was_seen()
    {
        var replica = "";
        var since = DateTimeOffset.MaxValue;
        try
        {
            await CompareAsync(
                async leader =>
                {
                    replica = leader.NodeId;
                    since = DateTimeOffset.UtcNow;
                    await run.SignalAsync(Signal.Stop, replica);
                },
                async (page, leader) =>
                {
                    var doubted = await page.UntilShownAsync("the page doubts the leader", s => s.Condition == "attention" && s.Board.Contains("nother leads in at most", StringComparison.Ordinal), since);
                    output.WriteLine($"{run.Store}: amber {(doubted.When - since).TotalMilliseconds:0} ms after the leader stood still: {doubted.Sentence}");
                    Assert.Contains(leader.NodeId, doubted.Sentence, StringComparison.Ordinal);
                    Assert.InRange(doubted.When - since, TimeSpan.Zero, TimeSpan.FromSeconds(1.9));
                });
        }
        finally
        {
            await run.SignalAsync(Signal.Continue, replica);
        }
    }

    [Fact]
    public Task The_gap_while_the_server_stood_still_is_the_one_that_was_seen() => CompareAsync(async _ =>
    {
        var server = await run.ServerProcessesAsync();
        LinuxProcess.Send(server, Signal.Stop);
        await Task.Delay(s_long);
        LinuxProcess.Send(server, Signal.Continue);
    });

    [Fact]
    public Task The_gap_while_the_server_was_restarted_is_the_one_that_was_seen() => CompareAsync(async _ =>
    {
        await run.CommandServerAsync(KnownResourceCommands.StopCommand);
        await Task.Delay(s_long);
        await run.CommandServerAsync(KnownResourceCommands.StartCommand);
    });

    private async Task CompareAsync(Func<ElectionView, Task> trouble, Func<ElectionPage, ElectionView, Task>? meanwhile = null)
    {
        // The trouble before this one may go on for a while.
        var views = await Wait.UntilAsync<IReadOnlyList<ElectionView>>("a leader that stays", TimeSpan.FromMinutes(2), async () =>
        {
            var agreed = await run.AgreeAsync();
            var since = agreed.Single(v => v.IsLeader).Leader!.Since;
            return (DateTimeOffset.UtcNow - since > s_rest ? agreed : null, $"led since {since:HH:mm:ss}");
        });
        var leader = views.Single(v => v.IsLeader);
        await using var page = await run.OpenSettledAsync(admin: false);
        await using var recorder = new OutsideRecorder(views);
        await page.UntilShowsAsync("the election is led", s => s.Condition is "fine" or "attention");
        await trouble(leader);
        if (meanwhile is not null) await meanwhile(page, leader);
        var seen = await recorder.AfterAsync(leader.Term);
        var shown = await page.UntilShowsAsync(
            "the gap in the history", s => s.Term >= seen.Term && GapInWords().IsMatch(s.Transition) && s.Transition.Contains(leader.NodeId, StringComparison.Ordinal));
        using var http = new HttpClient();
        var incident = await http.GetStringAsync(new Uri(run.Page, $"/incident.md?term={seen.Term}"));
        output.WriteLine($"{run.Store}: nobody led for {seen.Length.TotalSeconds:0.000} s; the page: {shown.Transition}; {incident.Split('\n')[1]}");

        Assert.InRange(LengthIn(GapInWords().Match(shown.Transition)) - seen.Length, -s_tolerance, s_tolerance);
        Assert.InRange(LengthIn(GapInIncident().Match(incident)) - seen.Length, -s_tolerance, s_tolerance);
    }

    private static TimeSpan LengthIn(Match gap) =>
        TimeSpan.FromSeconds(double.Parse(gap.Groups[1].Value, CultureInfo.InvariantCulture) / (gap.Groups[2].Value == "ms" ? 1000 : 1));

    /// <summary>As in: worker-1 fell silent; worker-2 led at least 7.3 s later.</summary>
    [GeneratedRegex(@" led (?:again )?(?:at least )?([0-9.]+) (m?s) later")]
    private static partial Regex GapInWords();

    [GeneratedRegex(@"Nobody led for \*\*(?:at least )?([0-9.]+) (m?s)\*\*")]
    private static partial Regex GapInIncident();
}

[Collection("redis with a short lease"), FullTier]
public sealed class RedisTroubleTests(ShortLeaseRedisRun run, ITestOutputHelper output) : TroubleTests(run, output);

[Collection("postgres"), FullTier]
public sealed class PostgresTroubleTests(PostgresRun run, ITestOutputHelper output) : TroubleTests(run, output);
