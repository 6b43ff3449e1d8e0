using System.Collections.Concurrent;
using AspireElection.Dashboard.Access;
using AspireElection.Dashboard.Commands;
using AspireElection.Dashboard.Formatting;
using AspireElection.Dashboard.Nodes;
using AspireElection.Dashboard.Watching;

namespace AspireElection.Dashboard.FailoverTests;

/// <summary>
/// Runs every failover test against the leader of an election in sequence and keeps the results as a scorecard.
/// </summary>
internal sealed class Scorecards(
    ElectionMonitors monitors,
    CommandList list,
    FailoverTestRunner runner,
    NodeClient nodes,
    TimeProvider clock,
    IHostApplicationLifetime lifetime)
{
    /// <summary>The relative URL of the latest scorecard of failover test results.</summary>
    public const string Path = "scorecard.md";

    /// <summary>How many lease durations a leader must hold the lease before the next fault is injected.</summary>
    private const int StableLeaseCount = 2;

    /// <summary>How long to wait for the leader's first response to polling, allowing for a busy machine.</summary>
    private static readonly TimeSpan FirstResponseTimeout = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(200);

    private static readonly TimeSpan StabilizationTimeout = TimeSpan.FromMinutes(2);

    private readonly ConcurrentDictionary<string, Scorecard> _cards = new(StringComparer.Ordinal);

    /// <summary>Returns the latest failover test scorecard of an election, or null if none has been started.</summary>
    public Scorecard? Find(string election) => _cards.GetValueOrDefault(election);

    /// <summary>
    /// Starts running all failover tests for an election in the background. Returns false if they are already running.
    /// </summary>
    public bool TryStart(string election)
    {
        var started = new Scorecard(clock.GetUtcNow(), [], IsComplete: false);
        if (_cards.TryGetValue(election, out var last)
            ? !last.IsComplete || !_cards.TryUpdate(election, started, last)
            : !_cards.TryAdd(election, started))
            return false;
        monitors.Changed.Raise();
        _ = RunAsync(election, started);
        return true;
    }

    /// <summary>Formats the latest failover test scorecard of an election as Markdown.</summary>
    public string ToMarkdown(string election)
    {
        var card = _cards[election];
        var snapshot = monitors.SnapshotOf(election);
        var rows =
            card.Rows.Select(r => $"| {r.Fault} | {r.Gap} | {r.Overlap} | {Incidents.Markdown.Escape(r.Outcome)} |\n");
        var name = Incidents.Markdown.Escape(election);
        var store = Incidents.Markdown.Escape(snapshot.Store);
        var nodeCount = DisplayFormat.Count(snapshot.Members.Count, "node", "nodes");
        var leaseDuration = DisplayFormat.Duration(snapshot.LeaseDuration);
        var at = DisplayFormat.Iso(card.At);
        return $"""
            **{name}**: failover tests on {store}, {at}, {nodeCount}, lease duration {leaseDuration}

            | Fault | Leaderless time (upper bound) | Two leaders | Result |
            |---|---:|---|---|
            {string.Concat(rows)}{(card.IsComplete ? "" : "\nThe tests are still running.\n")}
            """;
    }

    private async Task RunAsync(string election, Scorecard card)
    {
        try
        {
            // Node addresses accumulate across the failover tests: a faulted node may drop off the member list and
            // still become the leader.
            var baseUrls = new HashSet<Uri>();
            foreach (var kind in CommandKind.Faults)
            {
                await WaitUntilStableAsync(election);
                card = card with { Rows = [.. card.Rows, await RunFaultAsync(election, kind, baseUrls)] };
                _cards[election] = card;
                monitors.Changed.Raise();
            }
        }
        catch (OperationCanceledException)
        {
            card = card with
            {
                Rows = [.. card.Rows, new("Remaining tests", "–", "–", "skipped: the election did not stabilize")],
            };
        }
        finally
        {
            _cards[election] = card with { IsComplete = true };
            monitors.Changed.Raise();
        }
    }

    /// <summary>Waits until the election has a stable leader and another candidate that can take over.</summary>
    private async Task WaitUntilStableAsync(string election)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(lifetime.ApplicationStopping);
        timeout.CancelAfter(StabilizationTimeout);
        while (true)
        {
            var (snapshot, now) = (monitors.SnapshotOf(election), clock.GetUtcNow());
            if (snapshot is { Outage: null, Leader: { } leader } &&
                now - leader.Since > snapshot.LeaseDuration * StableLeaseCount &&
                snapshot.HasOtherCandidates(leader, now) && snapshot.UnresponsiveSince(leader) is null)
                return;
            monitors.Viewers.RecordView();
            await Task.Delay(CheckInterval, clock, timeout.Token);
        }
    }

    private async Task<ScoreRow> RunFaultAsync(string election, CommandKind kind, HashSet<Uri> baseUrls)
    {
        var snapshot = monitors.SnapshotOf(election);
        // The injected fault must outlast the lease duration, or the leader might keep its lease.
        var seconds = CommandKind.Seconds.FirstOrDefault(
            s => s > snapshot.LeaseDuration.TotalSeconds * 1.5, CommandKind.Seconds[^1]);
        baseUrls.UnionWith(snapshot.Members.Select(m => NodeClient.CommandUrl(m.Address)).OfType<Uri>());
        var recorder = new LeaderRecorder(election, [.. baseUrls], nodes, clock);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(lifetime.ApplicationStopping);
        var recording = recorder.RunAsync(stop.Token);
        try
        {
            await Task.WhenAny(
                recorder.LeaderObserved, Task.Delay(FirstResponseTimeout, clock, lifetime.ApplicationStopping));
            // The leader may have changed while this method waited for its first response.
            await WaitUntilStableAsync(election);
            TimeSpan? duration = kind.HasDuration ? TimeSpan.FromSeconds(seconds) : null;
            var submitted = await runner.RunAsync(
                new CommandSubmission(election, kind, null, duration, FormNonces.Create()) { IsPolled = true });
            var test = await WaitForResultAsync(submitted?.Number);
            if (test is null)
                return new(kind.Title, "–", "–", "too many failover tests were running");

            // Keep recording which node leads, because the faulted node may recover and still act as the leader.
            test = await MeasureAsync(test, recorder, duration ?? snapshot.LeaseDuration);
            return new(
                CommandText.Title(test),
                test.PolledGap is { } gap ? FailoverTestText.UpperBound(gap) : "–",
                recorder.HasOverlap ? "**yes**" : "never",
                CommandText.Result(test));
        }
        finally
        {
            await stop.CancelAsync();
            await recording;
        }
    }

    /// <summary>Returns the finished test, or null if it is not in the list.</summary>
    private async Task<CommandRun?> WaitForResultAsync(int? number)
    {
        while (true)
        {
            var change = monitors.Changed.Next;
            var test = list.All.FirstOrDefault(each => each.Number == number);
            if (test is not { IsRunning: true })
                return test;

            await change.WaitAsync(lifetime.ApplicationStopping);
        }
    }

    /// <summary>Publishes the leaderless time as soon as it is known, and returns after the given time.</summary>
    private async Task<CommandRun> MeasureAsync(CommandRun test, LeaderRecorder recorder, TimeSpan time)
    {
        var startedAt = clock.GetTimestamp();
        while (clock.GetElapsedTime(startedAt) < time)
        {
            await Task.Delay(CheckInterval, clock, lifetime.ApplicationStopping);
            var gap = recorder.GapAfter(test.PreviousTerm);
            if (gap == test.PolledGap)
                continue;

            test = test with { PolledGap = gap };
            list.Replace(test);
        }

        return test;
    }
}

/// <summary>The results of running all failover tests in sequence. Some tests may not have finished yet.</summary>
internal sealed record Scorecard(DateTimeOffset At, IReadOnlyList<ScoreRow> Rows, bool IsComplete);

/// <summary>
/// The result of one failover test: an upper bound of the leaderless time, which comes from polling, whether two
/// leaders overlapped, and the outcome.
/// </summary>
internal sealed record ScoreRow(string Fault, string Gap, string Overlap, string Outcome);
