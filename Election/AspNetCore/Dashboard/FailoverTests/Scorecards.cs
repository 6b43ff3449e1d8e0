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
    PageSettings settings,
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
    private readonly Lock _gate = new();

    public bool IsRunning => _cards.Values.Any(card => !card.IsComplete);

    /// <summary>Returns the latest failover test scorecard of an election, or null if none has been started.</summary>
    public Scorecard? Find(string election) => _cards.GetValueOrDefault(election);

    /// <summary>Starts all tests of an election in the background. Returns false if any are running.</summary>
    public bool TryStart(string election)
    {
        var started = new Scorecard(election, clock.GetUtcNow());
        lock (_gate)
        {
            if (IsRunning)
                return false;

            Publish(started);
        }

        _ = RunAsync(started);
        return true;
    }

    private async Task RunAsync(Scorecard card)
    {
        var election = card.Election;
        try
        {
            // Node addresses accumulate across the failover tests: a faulted node may drop off the member list and
            // still become the leader.
            var baseUrls = new HashSet<Uri>();
            foreach (var kind in CommandKind.Faults)
            {
                await WaitUntilStableAsync(election);
                if (kind == CommandKind.Kill)
                    await HandOverIfLeaderAsync(election);

                var snapshot = monitors.SnapshotOf(election);
                baseUrls.UnionWith(snapshot.Members.Select(m => NodeClient.FindBaseUrl(m.Address)).OfType<Uri>());
                var row = await RunFaultAsync(snapshot, kind, baseUrls);
                card = card with { Rows = [.. card.Rows, row], Setup = card.Setup ?? Describe(snapshot, baseUrls) };
                Publish(card);
            }
        }
        catch (OperationCanceledException)
        {
            ScoreRow skipped = new("Remaining tests", "skipped: there was no stable leader with another candidate");
            card = card with { Rows = [.. card.Rows, skipped] };
        }
        finally
        {
            Publish(card with { EndedAt = clock.GetUtcNow() });
        }
    }

    private void Publish(Scorecard card)
    {
        _cards[card.Election] = card;
        monitors.Changed.Raise();
    }

    private static string Describe(MonitorSnapshot snapshot, HashSet<Uri> polled) =>
        $"{snapshot.Store} store, {DisplayFormat.Count(polled.Count, "node", "nodes")} polled, " +
        $"lease duration {DisplayFormat.Duration(snapshot.LeaseDuration)}";

    /// <summary>Killing this process would lose the scorecard, so another node must lead during that test.</summary>
    private async Task HandOverIfLeaderAsync(string election)
    {
        if (!settings.CandidateOf(election).IsLeader)
            return;

        var resign = new CommandSubmission(election, CommandKind.Resign, null, null, FormNonces.Create());
        await WaitForResultAsync((await runner.RunAsync(resign))?.Number);
        await WaitUntilStableAsync(election);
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

    private async Task<ScoreRow> RunFaultAsync(MonitorSnapshot snapshot, CommandKind kind, HashSet<Uri> baseUrls)
    {
        var election = snapshot.Election;
        // The injected fault must outlast the lease duration, or the leader might keep its lease.
        var seconds = CommandKind.Seconds.FirstOrDefault(
            s => s > snapshot.LeaseDuration.TotalSeconds * 1.5, CommandKind.Seconds[^1]);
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
                new CommandSubmission(election, kind, null, duration, FormNonces.Create()), isPolled: true);
            var test = await WaitForResultAsync(submitted?.Number);
            if (test is null)
                return new(kind.Title, "too many failover tests were running");
            if (test.State == CommandState.Refused)
                return new(CommandText.Title(test), CommandText.Result(test));

            // Keep recording which node leads, because the faulted node may recover and still act as the leader.
            test = await MeasureAsync(test, recorder, duration ?? snapshot.LeaseDuration);
            // A gap is known only if both leaders have responded to the polls. An overlap would otherwise go unseen.
            var isMeasured = recorder.HasOverlap || test.PolledGap is not null;
            return new(CommandText.Title(test), CommandText.Result(test))
            {
                Gap = test.PolledGap is { } gap ? FailoverTestText.UpperBound(gap) : "–",
                HasOverlap = isMeasured ? recorder.HasOverlap : null,
            };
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
