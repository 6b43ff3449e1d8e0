using AspireElection.Dashboard.Nodes;
using AspireElection.Dashboard.Watching;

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
    private readonly Dictionary<(Uri Node, long Term), ObservedPeriod> _periods = [];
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
        try
        {
            while (true)
            {
                var sentAt = clock.GetTimestamp();
                var (result, term) = await nodes.ProbeAsync(baseUrl, election, stopping);
                if (result == ProbeResult.Leader)
                    RecordLeader(baseUrl, term, sentAt, clock.GetTimestamp());
                await Task.Delay(PollInterval, clock, stopping);
            }
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // The failover test has ended.
        }
    }

    private void RecordLeader(Uri node, long term, long sentAt, long receivedAt)
    {
        lock (_gate)
            _periods[(node, term)] = _periods.TryGetValue((node, term), out var known)
                ? known with { LastRequestAt = sentAt }
                : new ObservedPeriod(receivedAt, sentAt);
        _leaderObserved.TrySetResult();
    }

    private readonly record struct ObservedPeriod(long FirstResponseAt, long LastRequestAt);
}
