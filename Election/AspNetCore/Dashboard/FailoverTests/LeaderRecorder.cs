using System.Text.Json;
using AspireElection.Dashboard.Nodes;

namespace AspireElection.Dashboard.FailoverTests;

/// <summary>
/// Polls every node of an election to record when each one was the leader. Only intervals of proven leadership count: a
/// response describes some instant between request and response, and a node that reports leadership twice in one term
/// was the leader throughout the time in between.
/// </summary>
internal sealed class LeaderRecorder(string election, IReadOnlyList<Uri> baseUrls, NodeClient nodes, TimeProvider clock)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    private readonly Lock _gate = new();
    private readonly Dictionary<(string Instance, long Term), ObservedPeriod> _periods = [];
    private readonly TaskCompletionSource _leaderObserved = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>
    /// Completes when a leader is first observed. The gap between two leaders can be measured only after that.
    /// </summary>
    public Task LeaderObserved => _leaderObserved.Task;

    /// <summary>Polls the nodes for their leadership until cancellation. Failed requests are ignored.</summary>
    public Task RunAsync(CancellationToken stopping) => Task.WhenAll(baseUrls.Select(p => PollAsync(p, stopping)));

    /// <summary>
    /// Returns the time from the last observation of a leader in <paramref name="term"/> or earlier to the first
    /// observation of a leader in a later term, or null if either is missing.
    /// </summary>
    public TimeSpan? GapAfter(long term)
    {
        lock (_gate)
        {
            var before = _periods.Where(r => r.Key.Term <= term).Select(r => r.Value.LastRequestAt).ToList();
            var after = _periods.Where(r => r.Key.Term > term).Select(r => r.Value.FirstResponseAt).ToList();
            if (before.Count == 0 || after.Count == 0)
                return null;

            var gapStart = before.Max();
            var gapEnd = after.Min();
            return gapEnd > gapStart ? clock.GetElapsedTime(gapStart, gapEnd) : TimeSpan.Zero;
        }
    }

    /// <summary>Whether two nodes were certainly the leader at the same time.</summary>
    public bool HasOverlap
    {
        get
        {
            lock (_gate)
            {
                var inOrder = _periods.Values.OrderBy(r => r.FirstResponseAt).ToList();
                return inOrder.Where((r, i) =>
                    inOrder.Take(i)
                        .Any(o => o.LastRequestAt > r.FirstResponseAt && r.LastRequestAt > r.FirstResponseAt))
                    .Any();
            }
        }
    }

    private async Task PollAsync(Uri baseUrl, CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                var sentAt = clock.GetTimestamp();
                var details = await nodes.GetDetailsAsync(baseUrl, NodeClient.PollTimeout, stopping);
                if (details.FirstOrDefault(a => a.Election == election) is { LeaderTerm: { } term } leader)
                    RecordLeader(leader.InstanceId, term, sentAt, clock.GetTimestamp());
                await Task.Delay(PollInterval, clock, stopping);
            }
            catch (Exception exception)
                when (exception is HttpRequestException or JsonException or OperationCanceledException)
            {
                // The node is down, frozen or restarting.
                await Task.WhenAny(Task.Delay(PollInterval, clock, stopping));
            }
        }
    }

    private void RecordLeader(string instance, long term, long sentAt, long receivedAt)
    {
        lock (_gate)
            _periods[(instance, term)] = _periods.TryGetValue((instance, term), out var known)
                ? known with { LastRequestAt = sentAt }
                : new ObservedPeriod(receivedAt, sentAt);
        _leaderObserved.TrySetResult();
    }

    private readonly record struct ObservedPeriod(long FirstResponseAt, long LastRequestAt);
}
