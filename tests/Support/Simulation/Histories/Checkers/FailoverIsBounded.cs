namespace AspireElection.Tests.Histories;

/// <summary>
/// Bounds the failover time: if a healthy candidate is waiting, a new leader is elected as soon as the old lease
/// expires. The bound starts at the last request that extended the lease. Each candidate that is affected by a fault
/// may be offered the lease without acquiring it, which adds a grace period, and a node that has just recovered gets
/// time to rejoin the queue.
/// </summary>
internal sealed class FailoverIsBounded(History history) : Checker(history)
{
    private static readonly long s_slack = TimeSpan.FromMilliseconds(60).Ticks;
    private static readonly long s_maxGrace = TimeSpan.FromMilliseconds(250).Ticks;

    /// <summary>
    /// Allows for etcd, which counts leases in whole seconds and expires them up to half a second late.
    /// </summary>
    private static readonly long s_etcdExpiryDelay = TimeSpan.FromSeconds(1).Ticks;

    private long _extendedAt;
    private long _leaderlessSince;
    private long _nextCheckAt;

    private long LeaseDuration => History.Plan.LeaseDuration.Ticks;

    private double MinClockRate { get; } = Math.Min(history.Plan.ServerRate, history.Plan.Nodes.Min(n => n.Rate));

    /// <summary>
    /// The time that a node needs to rejoin the queue of candidates: its retry backoff, requests in flight, the end of
    /// its previous leader work and the hold-off after resigning.
    /// </summary>
    private long RejoinTime =>
        (long)((3 * LeaseDuration + History.Plan.DrainLimit.Ticks) / MinClockRate) + (History.Polling?.Stall ?? 0);

    /// <summary>
    /// A candidate ignores what a database's wall clock has gained on its own in the last few lease durations, but
    /// waits for at most one more lease duration.
    /// </summary>
    private long DistrustOfServerClock
    {
        get
        {
            var hasStepped = History.Plan.Faults.Any(f => f.Kind == FaultKind.ServerWallStep && f.At <= Now);
            var gain = hasStepped ? 1 : Math.Min(1, 4 * (History.Plan.ServerRate / MinClockRate - 1));
            return (long)(gain * LeaseDuration / MinClockRate);
        }
    }

    public override void OnGranted(string candidateId, long token) => _extendedAt = Now;

    public override void OnRequestServed(int node, string operation)
    {
        if (operation is "renew" or "create the term" or "write the term" or "withdraw the term" ||
            (IsSessionStatement(operation) && MayStillHoldTheLease(History.Nodes[node])))
        {
            _extendedAt = Now;
        }
    }

    /// <summary>
    /// A former leader releases its lease after one lease duration, but only after the statements that are ahead of the
    /// release in its session. On an impaired connection, each of those can take up to one more.
    /// </summary>
    private bool MayStillHoldTheLease(Node node) =>
        node.CurrentPeriod is not null || node.LedUntil > Now - (2 * LeaseDuration) ||
        (node is { Connection.Conditions.IsHealthy: false } && node.LedUntil > Now - (6 * LeaseDuration) &&
            History.Periods[^1] is var last && last.Node == node &&
            History.Server.RemainingLease(last.Leadership.Term) is not null);

    /// <summary>
    /// Whether the operation is a statement on a database session. Any statement extends all leases of its session.
    /// </summary>
    private static bool IsSessionStatement(string operation) =>
        operation is "keep alive" or "acquire the lease" or "acquire side leases" or "release leases" or "notify";

    public override void Check()
    {
        foreach (var node in History.Nodes)
        {
            if (node is { CurrentPeriod: not null, Host.IsRunning: true })
            {
                _leaderlessSince = Now;
                _nextCheckAt = 0;
                return;
            }
        }

        if (Now <= _nextCheckAt || History.StoreFaultFreeSince is not { } faultFreeSince)
            return;
        var ready = long.MaxValue;
        foreach (var node in History.Nodes)
            ready = Math.Min(ready, ReadyAt(node));
        if (ready == long.MaxValue)
            return;
        var isQueue = History.Plan.Kind == StoreKind.Queue;
        // In etcd's queue of keys, a waiter keeps its position until its own lease expires.
        var grace = isQueue
            ? (long)(LeaseDuration / MinClockRate) + s_etcdExpiryDelay
            : (long)(Math.Min(LeaseDuration / 4, s_maxGrace) * 1.25);
        var attemptTime = (History.Plan.Kind == StoreKind.Lease ? 20 : 60) * History.Plan.BaseLatency + s_slack;
        var deadline = Math.Max(
            Math.Max(_leaderlessSince, _extendedAt + (long)(LeaseDuration / MinClockRate)),
            Math.Max(ready, faultFreeSince == 0 ? 0 : faultFreeSince + RejoinTime))
            + attemptTime + (History.Nodes.Count - 1) * (grace + attemptTime) + LeaseDuration / 5
            + (isQueue ? s_etcdExpiryDelay : 0)
            + (History.Plan.WaitsForExpiry ? DistrustOfServerClock : 0);
        if (History is { Polling: { } polling, Server: RecordServer records })
            deadline = GetPollingDeadline(polling, records.Changes, ready, faultFreeSince);
        _nextCheckAt = deadline;
        if (Now > deadline)
            Fail(
                $"there has been no leader for {(Now - _leaderlessSince) / 1e4:0} ms; the lease was last extended " +
                $"{(Now - _extendedAt) / 1e4:0} ms ago, " +
                $"and a healthy candidate has been waiting for {(Now - ready) / 1e4:0} ms");
    }

    /// <summary>
    /// On a record store, a candidate sees the last change of the lease one poll late, counts the lease or the
    /// reservation from then, and waits for those ahead of it.
    /// </summary>
    private long GetPollingDeadline(PollingBounds polling, RecordChanges changes, long ready, long faultFreeSince)
    {
        var freeAt = changes.Lease.Term is { Released: true }
            ? changes.ReservedAt + polling.Reservation
            : changes.ExtendedAt + (long)(LeaseDuration / MinClockRate);
        var waitingSince = Math.Max(ready, faultFreeSince == 0 ? 0 : faultFreeSince + RejoinTime);
        return Math.Max(Math.Max(_leaderlessSince, freeAt), waitingSince) +
            polling.SlowPoll + polling.Slots + polling.Write;
    }

    /// <summary>
    /// The time from which a node is certainly campaigning, or <see cref="long.MaxValue"/> if it does not participate
    /// or is affected by a fault.
    /// </summary>
    private long ReadyAt(Node node)
    {
        if (node
            is not { IsParticipating: true, Host: { IsRunning: true } host, Connection: { IsUp: true } connection } ||
            !connection.Conditions.IsHealthy)
            return long.MaxValue;
        var since = Math.Max(
            Math.Max(node.StartedAt, host.RunningSince),
            Math.Max(
                connection.ConnectedSince,
                Math.Max(connection.Conditions.HealthySince, Math.Max(node.LedUntil, node.ResignedAt))));
        return since <= 0 ? RejoinTime : since + RejoinTime;
    }
}
