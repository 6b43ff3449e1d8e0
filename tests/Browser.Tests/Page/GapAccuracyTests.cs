using System.Globalization;
using System.Text.RegularExpressions;
using AspireElection.Tests.AppHost;
using AspireElection.Tests.Browsing;

namespace AspireElection.Tests.Page;

/// <summary>
/// Injects faults and compares the leaderless time that the election page reports with an independent measurement.
/// </summary>
public abstract partial class GapAccuracyTests(ElectionRun run, ITestOutputHelper output)
{
    private const string Gap =
        "(?:less than )?(?<min>[0-9.]+ m?s)(?: (?:to|after its session ended, and at most) (?<max>[0-9.]+ m?s))?";

    private static readonly TimeSpan s_tolerance = TimeSpan.FromSeconds(0.5);
    private static readonly TimeSpan s_maxUnprobedGap = TimeSpan.FromSeconds(1.5);
    private static readonly TimeSpan s_stablePeriod = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_outageDuration = TimeSpan.FromSeconds(7);

    [Fact]
    public Task Leaderless_time_shown_after_the_leader_is_killed_matches_the_measured_time() =>
        CompareAsync(leader => run.SignalAsync(Signal.Kill, leader.NodeId));

    /// <summary>The election page shows a warning and a countdown until the frozen leader's lease expires.</summary>
    [Fact]
    public async Task Frozen_leader_is_flagged_before_its_lease_expires_and_the_leaderless_time_is_accurate()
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
                    var warning = await page.WaitForRecordedStateAsync(
                        "a warning about the leader",
                        s =>
                            s.Condition == "attention" &&
                            s.Board.Contains("ailover occurs within", StringComparison.Ordinal),
                        since);
                    output.WriteLine(
                        $"{run.Store}: warning shown {(warning.When - since).TotalMilliseconds:0} ms after the " +
                        $"leader froze: {warning.Sentence}");
                    Assert.Contains(leader.NodeId, warning.Sentence, StringComparison.Ordinal);
                    Assert.InRange(warning.When - since, TimeSpan.Zero, TimeSpan.FromSeconds(1.9));
                });
        }
        finally
        {
            await run.SignalAsync(Signal.Continue, replica);
        }
    }

    [Fact]
    public Task Leaderless_time_shown_for_a_frozen_store_server_matches_the_measured_time() => CompareAsync(async _ =>
    {
        var server = await run.ServerProcessesAsync();
        LinuxProcess.Freeze(server);
        await Task.Delay(s_outageDuration);
        LinuxProcess.Send(server, Signal.Continue);
    });

    [Fact]
    public Task Leaderless_time_shown_for_a_store_server_restart_matches_the_measured_time() => CompareAsync(async _ =>
    {
        await run.CommandServerAsync(KnownResourceCommands.StopCommand);
        await Task.Delay(s_outageDuration);
        await run.CommandServerAsync(KnownResourceCommands.StartCommand);
    });

    private async Task CompareAsync(
        Func<ElectionView, Task> injectFault, Func<ElectionPage, ElectionView, Task>? duringFault = null)
    {
        // The election may still be recovering from the previous test's fault.
        var views = await Wait.UntilAsync<IReadOnlyList<ElectionView>>(
            "a stable leader",
            TimeSpan.FromMinutes(2),
            async () =>
            {
                var agreed = await run.AgreeAsync();
                var since = agreed.Single(v => v.IsLeader).Leader!.Since;
                return (DateTimeOffset.UtcNow - since > s_stablePeriod ? agreed : null, $"led since {since:HH:mm:ss}");
            });
        var leader = views.Single(v => v.IsLeader);
        await using var page = await run.OpenSettledAsync(admin: false);
        await using var recorder = new ExternalLeaderRecorder(views);
        await page.WaitForCurrentStateAsync("the election has a leader", s => s.Condition is "fine" or "attention");
        await recorder.WaitForTermAsync(leader.Term);
        await injectFault(leader);
        if (duringFault is not null) await duringFault(page, leader);
        var measured = await recorder.WaitForGapAfterAsync(leader.Term);
        // The history entry of the previous term also names the old leader, and can still be listed first after the new
        // term is shown.
        var shown = await page.WaitForCurrentStateAsync(
            "the gap in the history",
            s =>
                s.Term >= measured.Term && GapInTransition().IsMatch(s.Transition) &&
                s.Transition.Contains(leader.NodeId, StringComparison.Ordinal) &&
                s.TransitionTerm == measured.Term);
        using var http = new HttpClient();
        var incident = await http.GetStringAsync(new Uri(run.Page, $"/incident.md?term={measured.Term}"));
        output.WriteLine(
            $"{run.Store}: no leader for {measured.Length.TotalSeconds:0.000} s; the page: {shown.Transition}; " +
            $"{incident.Split('\n')[1]}");

        AssertAgrees(GapInTransition().Match(shown.Transition), measured.Length);
        AssertAgrees(GapInIncident().Match(incident), measured.Length);
    }

    /// <summary>
    /// Asserts that the leaderless time on the page matches the measured time. The page shows a range from near zero if
    /// the failover was over before one of its probes of the leader could fail.
    /// </summary>
    private static void AssertAgrees(Match gap, TimeSpan measured)
    {
        var shown = ParseDuration(gap.Groups["min"].Value);
        if (!gap.Groups["max"].Success || shown >= TimeSpan.FromSeconds(1))
        {
            Assert.InRange(shown - measured, -s_tolerance, s_tolerance);
            return;
        }

        var max = ParseDuration(gap.Groups["max"].Value);
        Assert.InRange(measured, TimeSpan.Zero, max < s_maxUnprobedGap ? max : s_maxUnprobedGap);
    }

    private static TimeSpan ParseDuration(string text)
    {
        var parts = text.Split(' ');
        var value = double.Parse(parts[0], CultureInfo.InvariantCulture);
        return TimeSpan.FromSeconds(parts[1] == "ms" ? value / 1000 : value);
    }

    /// <summary>Matches text such as "worker-2 took over after 1.0 s to 10.0 s".</summary>
    [GeneratedRegex(@" (?:took over|became leader again) (?:after )?" + Gap)]
    private static partial Regex GapInTransition();

    [GeneratedRegex(@"No leader for \*\*" + Gap + @"\*\*")]
    private static partial Regex GapInIncident();
}

[Collection("redis with a short lease"), Suite(TestSuite.Timing)]
public sealed class RedisGapAccuracyTests(ShortLeaseRedisRun run, ITestOutputHelper output)
    : GapAccuracyTests(run, output);

[Collection("postgres"), Suite(TestSuite.Timing)]
public sealed class PostgresGapAccuracyTests(PostgresRun run, ITestOutputHelper output) : GapAccuracyTests(run, output);
