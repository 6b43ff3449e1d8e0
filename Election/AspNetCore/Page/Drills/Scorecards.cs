using System.Collections.Concurrent;
using AspireElection.Dashboard.Nodes;
using AspireElection.Dashboard.Watching;
using AspireElection.Dashboard.Words;

namespace AspireElection.Dashboard.Drills;

/// <summary>Tests the failover of an election: has its leaders suffer all faults, one after the other, and keeps what came of that.</summary>
internal sealed class Scorecards(
    PageSettings settings, Watches watches, DrillList list, DrillRunner runner, NodeClient nodes, TimeProvider clock, IHostApplicationLifetime lifetime)
{
    /// <summary>Where the last one is found.</summary>
    public const string Path = "scorecard.md";

    /// <summary>A leader that follows a fault leads for so many leases before the next one.</summary>
    private const int Rest = 2;

    /// <summary>How long the leader may take to say that it leads, on a busy machine.</summary>
    private static readonly TimeSpan FirstSight = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly ConcurrentDictionary<string, Scorecard> _cards = new(StringComparer.Ordinal);

    /// <summary>Whether it can be asked for: somebody must be able to order the nodes.</summary>
    public bool IsOffered => settings.OwnNode is null;

    /// <summary>Of one election; null before the first test.</summary>
    public Scorecard? Of(string election) => _cards.GetValueOrDefault(election);

    /// <summary>Begins, and returns at once. False while one is under way.</summary>
    public bool TryStart(string election)
    {
        var begun = new Scorecard(clock.GetUtcNow(), [], IsOver: false);
        if (_cards.TryGetValue(election, out var last) ? !last.IsOver || !_cards.TryUpdate(election, begun, last) : !_cards.TryAdd(election, begun))
            return false;
        _ = RunAsync(election, begun);
        return true;
    }

    /// <summary>As Markdown, to be pasted where colleagues read it.</summary>
    public string Markdown(string election)
    {
        var card = _cards[election];
        var picture = watches.Of(election);
        var rows = card.Rows.Select(r => $"| {r.Fault} | {r.Gap} | {r.Two} | {Incidents.Markdown.Escape(r.Outcome)} |\n");
        return $"""
            **{Incidents.Markdown.Escape(election)}**: failover on {Incidents.Markdown.Escape(picture.Store)}, {Texts.Iso(card.At)}, {Texts.Count(picture.Members.Count, "node", "nodes")}, lease {Texts.Duration(picture.LeaseLength)}

            | fault of the leader | nobody led for | two led at once | then |
            |---|---:|---|---|
            {string.Concat(rows)}{(card.IsOver ? "" : "\nThe test goes on.\n")}
            """;
    }

    private async Task RunAsync(string election, Scorecard card)
    {
        try
        {
            // Also of those who have suffered and are off the list: they may lead next.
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
            card = card with { Rows = [.. card.Rows, new("the rest", "–", "–", "given up: the election did not come to rest")] };
        }
        finally
        {
            _cards[election] = card with { IsOver = true };
            watches.Changed.Raise();
        }
    }

    /// <summary>Until somebody has led for a while, and somebody else is there to follow.</summary>
    private async Task SettleAsync(string election)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(lifetime.ApplicationStopping);
        limit.CancelAfter(Patience);
        while (true)
        {
            var (picture, now) = (watches.Of(election), clock.GetUtcNow());
            if (picture is { Trouble: null, Leader: { } leader } && now - leader.Since > picture.LeaseLength * Rest && picture.HasOthers(leader, now) && picture.SilentSince(leader) is null)
                return;
            watches.Viewers.Look();
            await Task.Delay(TimeSpan.FromMilliseconds(200), clock, limit.Token);
        }
    }

    private async Task<ScoreRow> SufferAsync(string election, DrillKind kind, HashSet<Uri> places)
    {
        var picture = watches.Of(election);
        // Longer than the lease: else its leader may keep the seat.
        var seconds = DrillKind.Seconds.FirstOrDefault(s => s > picture.LeaseLength.TotalSeconds * 1.5, DrillKind.Seconds[^1]);
        places.UnionWith(picture.Members.Select(m => NodeClient.Place(m.Address)).OfType<Uri>());
        var recorder = new LeaderRecorder(election, [.. places], nodes, clock);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(lifetime.ApplicationStopping);
        var recording = recorder.RunAsync(stop.Token);
        try
        {
            await Task.WhenAny(recorder.Saw, Task.Delay(FirstSight, clock, lifetime.ApplicationStopping));
            // The seat may have moved meanwhile.
            await SettleAsync(election);
            var ordered = await runner.RunAsync(new DrillOrder(election, kind, null, kind.Lasts ? TimeSpan.FromSeconds(seconds) : null, SentForms.NewNumber()));
            DrillRun? drill;
            while ((drill = list.All.FirstOrDefault(d => d.Number == ordered?.Number)) is { State: DrillState.Asked or DrillState.Watched })
                await ChangeSignal.WaitAsync(watches.Changed.Next, TimeSpan.FromSeconds(1), lifetime.ApplicationStopping);
            // Who was cut off may come back, and believe that it leads.
            await Task.Delay(kind.Lasts ? TimeSpan.FromSeconds(seconds) : picture.LeaseLength, clock, lifetime.ApplicationStopping);
            return new(
                drill is null ? kind.Title : DrillWords.Title(drill),
                ordered is not null && recorder.GapAfter(ordered.TermBefore) is { } gap ? Texts.Milliseconds(gap.TotalMilliseconds) : "–",
                recorder.SawTwo ? "**yes**" : "never",
                drill is null ? "too many drills were under way" : DrillWords.Result(drill));
        }
        finally
        {
            await stop.CancelAsync();
            await recording;
        }
    }
}

/// <summary>What came of the faults so far.</summary>
internal sealed record Scorecard(DateTimeOffset At, IReadOnlyList<ScoreRow> Rows, bool IsOver);

/// <summary>A fault, for how long nobody led after it, whether two did, and how it went on.</summary>
internal sealed record ScoreRow(string Fault, string Gap, string Two, string Outcome);
