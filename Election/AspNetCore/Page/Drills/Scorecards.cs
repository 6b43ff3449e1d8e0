using System.Collections.Concurrent;
using AspireElection.Dashboard.Nodes;
using AspireElection.Dashboard.Watching;
using AspireElection.Dashboard.Words;

namespace AspireElection.Dashboard.Drills;

/// <summary>Runs every fault against the leader of an election in sequence and keeps the results.</summary>
internal sealed class Scorecards(
    PageSettings settings, Watches watches, DrillList list, DrillRunner runner, NodeClient nodes, TimeProvider clock, IHostApplicationLifetime lifetime)
{
    /// <summary>The relative URL of the latest scorecard.</summary>
    public const string Path = "scorecard.md";

    /// <summary>How many lease durations a leader must hold the lease before the next fault is injected.</summary>
    private const int Rest = 2;

    /// <summary>How long to wait for the leader's first response, allowing for a busy machine.</summary>
    private static readonly TimeSpan FirstSight = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly ConcurrentDictionary<string, Scorecard> _cards = new(StringComparer.Ordinal);

    /// <summary>
    /// Whether a scorecard can be requested. An embedded page cannot, because it controls only its own node.
    /// </summary>
    public bool IsOffered => settings.OwnNode is null;

    /// <summary>Returns the latest scorecard of an election, or null before the first run.</summary>
    public Scorecard? Of(string election) => _cards.GetValueOrDefault(election);

    /// <summary>Starts a run in the background. Returns false if one is already in progress.</summary>
    public bool TryStart(string election)
    {
        var begun = new Scorecard(clock.GetUtcNow(), [], IsOver: false);
        if (_cards.TryGetValue(election, out var last) ? !last.IsOver || !_cards.TryUpdate(election, begun, last) : !_cards.TryAdd(election, begun))
            return false;
        _ = RunAsync(election, begun);
        return true;
    }

    /// <summary>Formats the latest scorecard of an election as Markdown.</summary>
    public string Markdown(string election)
    {
        var card = _cards[election];
        var snapshot = watches.Of(election);
        var rows = card.Rows.Select(r => $"| {r.Fault} | {r.Gap} | {r.Two} | {Incidents.Markdown.Escape(r.Outcome)} |\n");
        var name = Incidents.Markdown.Escape(election);
        var store = Incidents.Markdown.Escape(snapshot.Store);
        var nodeCount = Texts.Count(snapshot.Members.Count, "node", "nodes");
        var leaseDuration = Texts.Duration(snapshot.LeaseLength);
        return $"""
            **{name}**: failover tests on {store}, {Texts.Iso(card.At)}, {nodeCount}, lease duration {leaseDuration}

            | Fault | Leaderless time | Two leaders | Result |
            |---|---:|---|---|
            {string.Concat(rows)}{(card.IsOver ? "" : "\nThe tests are still running.\n")}
            """;
    }

    private async Task RunAsync(string election, Scorecard card)
    {
        try
        {
            // Addresses accumulate across faults: a faulted node may drop off the member list and still become the
            // leader.
            var places = new HashSet<Uri>();
            foreach (var kind in DrillKind.All)
            {
                await SettleAsync(election);
                card = card with { Rows = [.. card.Rows, await SufferAsync(election, kind, places)] };
                _cards[election] = card;
                watches.Changed.Raise();
            }
        }
        catch (OperationCanceledException)
        {
            card = card with { Rows = [.. card.Rows, new("Remaining tests", "–", "–", "skipped: the election did not stabilize")] };
        }
        finally
        {
            _cards[election] = card with { IsOver = true };
            watches.Changed.Raise();
        }
    }

    /// <summary>Waits until the election has a stable leader and another candidate that can take over.</summary>
    private async Task SettleAsync(string election)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(lifetime.ApplicationStopping);
        limit.CancelAfter(Patience);
        while (true)
        {
            var (snapshot, now) = (watches.Of(election), clock.GetUtcNow());
            if (snapshot is { Trouble: null, Leader: { } leader } && now - leader.Since > snapshot.LeaseLength * Rest && snapshot.HasOthers(leader, now) && snapshot.SilentSince(leader) is null)
                return;
            watches.Viewers.Look();
            await Task.Delay(TimeSpan.FromMilliseconds(200), clock, limit.Token);
        }
    }

    private async Task<ScoreRow> SufferAsync(string election, DrillKind kind, HashSet<Uri> places)
    {
        var snapshot = watches.Of(election);
        // The fault must outlast the lease, or the leader might keep it.
        var seconds = DrillKind.Seconds.FirstOrDefault(s => s > snapshot.LeaseLength.TotalSeconds * 1.5, DrillKind.Seconds[^1]);
        places.UnionWith(snapshot.Members.Select(m => NodeClient.Place(m.Address)).OfType<Uri>());
        var recorder = new LeaderRecorder(election, [.. places], nodes, clock);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(lifetime.ApplicationStopping);
        var recording = recorder.RunAsync(stop.Token);
        try
        {
            await Task.WhenAny(recorder.Saw, Task.Delay(FirstSight, clock, lifetime.ApplicationStopping));
            // The leader may have changed during the wait.
            await SettleAsync(election);
            var ordered = await runner.RunAsync(new DrillOrder(election, kind, null, kind.Lasts ? TimeSpan.FromSeconds(seconds) : null, SentForms.NewNumber()));
            DrillRun? drill;
            while ((drill = list.All.FirstOrDefault(d => d.Number == ordered?.Number)) is { State: DrillState.Asked or DrillState.Watched })
                await ChangeSignal.WaitAsync(watches.Changed.Next, TimeSpan.FromSeconds(1), lifetime.ApplicationStopping);
            // Keep recording, because the faulted node may recover and still act as the leader.
            await Task.Delay(kind.Lasts ? TimeSpan.FromSeconds(seconds) : snapshot.LeaseLength, clock, lifetime.ApplicationStopping);
            return new(
                drill is null ? kind.Title : DrillWords.Title(drill),
                ordered is not null && recorder.GapAfter(ordered.TermBefore) is { } gap ? Texts.Milliseconds(gap.TotalMilliseconds) : "–",
                recorder.SawTwo ? "**yes**" : "never",
                drill is null ? "too many failover tests were running" : DrillWords.Result(drill));
        }
        finally
        {
            await stop.CancelAsync();
            await recording;
        }
    }
}

/// <summary>The results of a run of all faults, which may still be in progress.</summary>
internal sealed record Scorecard(DateTimeOffset At, IReadOnlyList<ScoreRow> Rows, bool IsOver);

/// <summary>The result of one fault: the leaderless time, whether two leaders overlapped, and the outcome.</summary>
internal sealed record ScoreRow(string Fault, string Gap, string Two, string Outcome);
