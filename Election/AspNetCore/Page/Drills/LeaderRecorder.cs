using System.Text.Json;
using AspireElection.Dashboard.Nodes;

namespace AspireElection.Dashboard.Drills;

/// <summary>
/// Polls every node of an election to record when each one was the leader. Only certain intervals count: a response
/// describes some instant between request and response, and a node that reports leadership twice in one term was the
/// leader throughout the time in between.
/// </summary>
internal sealed class LeaderRecorder(string election, IReadOnlyList<Uri> places, NodeClient nodes, TimeProvider clock)
{
    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(50);

    private readonly Lock _gate = new();
    private readonly Dictionary<(string Instance, long Term), Reign> _reigns = [];
    private readonly TaskCompletionSource _saw = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when a leader is first observed. A gap can be measured only after that.</summary>
    public Task Saw => _saw.Task;

    /// <summary>Polls until cancellation. Failed requests are ignored.</summary>
    public Task RunAsync(CancellationToken stopping) => Task.WhenAll(places.Select(p => AskAsync(p, stopping)));

    /// <summary>
    /// Returns the time from the last observation of a leader in <paramref name="term"/> or earlier to the first
    /// observation of a leader in a later term, or null if either is missing.
    /// </summary>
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

    /// <summary>Whether two nodes were certainly the leader at the same time.</summary>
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
                // The node is down, frozen or restarting.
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
