using System.Text.Json;
using AspireElection.Dashboard.Nodes;

namespace AspireElection.Dashboard.Drills;

/// <summary>
/// Asks all nodes of an election many times a second whether they lead. An answer says what was so at some moment between question and answer, and
/// who says yes twice in a term led in between: so only what is certain counts.
/// </summary>
internal sealed class LeaderRecorder(string election, IReadOnlyList<Uri> places, NodeClient nodes, TimeProvider clock)
{
    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(50);

    private readonly Lock _gate = new();
    private readonly Dictionary<(string Instance, long Term), Reign> _reigns = [];
    private readonly TaskCompletionSource _saw = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Ends when somebody was seen to lead: without that there is no moment from which a gap counts.</summary>
    public Task Saw => _saw.Task;

    /// <summary>Until it is cancelled; it never fails.</summary>
    public Task RunAsync(CancellationToken stopping) => Task.WhenAll(places.Select(p => AskAsync(p, stopping)));

    /// <summary>From the last moment at which somebody was seen to lead in a term up to this one, to the first one of a later term. Null where there is none.</summary>
    public TimeSpan? GapAfter(long term)
    {
        lock (_gate)
        {
            var before = _reigns.Where(r => r.Key.Term <= term).Select(r => r.Value.LastSent).ToList();
            var after = _reigns.Where(r => r.Key.Term > term).Select(r => r.Value.FirstAnswered).ToList();
            return before.Count == 0 || after.Count == 0 ? null
                : after.Min() > before.Max() ? clock.GetElapsedTime(before.Max(), after.Min()) : TimeSpan.Zero;
        }
    }

    /// <summary>Whether two led at one moment.</summary>
    public bool SawTwo
    {
        get
        {
            lock (_gate)
            {
                var inOrder = _reigns.Values.OrderBy(r => r.FirstAnswered).ToList();
                return inOrder.Where((r, i) => inOrder.Take(i).Any(o => o.LastSent > r.FirstAnswered && r.LastSent > r.FirstAnswered)).Any();
            }
        }
    }

    private async Task AskAsync(Uri place, CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                var sent = clock.GetTimestamp();
                var answers = await nodes.AskAsync(place, NodeClient.Short, stopping);
                if (answers.FirstOrDefault(a => a.Election == election) is { LedTerm: { } term } leader)
                    Leads(leader.InstanceId, term, sent, clock.GetTimestamp());
                await Task.Delay(Period, clock, stopping);
            }
            catch (Exception exception) when (exception is HttpRequestException or JsonException or OperationCanceledException)
            {
                // It is gone, stands still or starts again.
                await Task.WhenAny(Task.Delay(Period, clock, stopping));
            }
        }
    }

    private void Leads(string instance, long term, long sent, long answered)
    {
        lock (_gate)
            _reigns[(instance, term)] = _reigns.TryGetValue((instance, term), out var known) ? known with { LastSent = sent } : new Reign(answered, sent);
        _saw.TrySetResult();
    }

    private readonly record struct Reign(long FirstAnswered, long LastSent);
}
