namespace AspireElection.Tests.Simulation.Histories;

/// <summary>
/// Bounds the failover time: if a healthy candidate is waiting, a new leader is elected as soon as the old lease
/// expires. The bound starts at the last request that extended the lease. Each candidate that is affected by a fault
/// may be offered the lease without acquiring it, which adds a grace period, and a node that has just recovered gets
/// time to rejoin the queue.
/// </summary>
internal sealed class TakesOverInTime(History history) : Checker(history)
{
    private static readonly long s_slack = TimeSpan.FromMilliseconds(60).Ticks;
    private static readonly long s_longestGrace = TimeSpan.FromMilliseconds(250).Ticks;

    /// <summary>
    /// Allows for etcd, which counts leases in whole seconds and expires them up to half a second late.
    /// </summary>
    private static readonly long s_late = TimeSpan.FromSeconds(1).Ticks;

    private long _keptAt;
    private long _leaderlessSince;
    private long _nextLook;

    private long Lease => History.Plan.Lease.Ticks;

    private double Slowest { get; } = Math.Min(history.Plan.ServerRate, history.Plan.Nodes.Min(n => n.Rate));

    /// <summary>
    /// The time that a node needs to rejoin the queue: its backoff, requests in flight, the end of its previous work
    /// and a hold-off.
    /// </summary>
    private long Return => (long)((3 * Lease + History.Plan.DrainLimit.Ticks) / Slowest);

    public override void Granted(string who, long token) => _keptAt = Now;

    public override void Served(int node, string what)
    {
        if (what is "renew" or "create the term" or "write the term" or "withdraw the term" ||
            (IsOfSession(what) && (History.Nodes[node].Reign is not null || History.Nodes[node].LedUntil > Now - 2 * Lease)))
        {
            _keptAt = Now;
        }
    }

    /// <summary>
    /// Whether the operation is a statement on a session. Any statement extends all leases of its session.
    /// </summary>
    private static bool IsOfSession(string what) => what is "keep alive" or "acquire the lease" or "acquire side leases" or "release leases" or "notify";

    public override void Look()
    {
        foreach (var node in History.Nodes)
        {
            if (node is { Reign: not null, Host.Runs: true })
            {
                _leaderlessSince = Now;
                _nextLook = 0;
                return;
            }
        }

        if (Now <= _nextLook || History.StoreCalmSince is not { } calm)
            return;
        var ready = long.MaxValue;
        foreach (var node in History.Nodes)
            ready = Math.Min(ready, ReadyAt(node));
        if (ready == long.MaxValue)
            return;
        var isQueue = History.Plan.Kind == StoreKind.Queue;
        // In etcd's queue of keys, a waiter keeps its position until its own lease expires.
        var grace = isQueue ? (long)(Lease / Slowest) + s_late : (long)(Math.Min(Lease / 4, s_longestGrace) * 1.25);
        var one = (History.Plan.Kind == StoreKind.Lease ? 20 : 60) * History.Plan.UsualDelay + s_slack;
        var by = Math.Max(Math.Max(_leaderlessSince, _keptAt + (long)(Lease / Slowest)), Math.Max(ready, calm == 0 ? 0 : calm + Return))
            + one + (History.Nodes.Count - 1) * (grace + one) + Lease / 5 + (isQueue ? s_late : 0)
            + (History.Plan.WaitsForExpiry ? (long)(Lease / Slowest) : 0);
        _nextLook = by;
        if (Now > by)
            Fail($"there has been no leader for {(Now - _leaderlessSince) / 1e4:0} ms; the lease was last extended {(Now - _keptAt) / 1e4:0} ms ago, and a healthy candidate has been waiting for {(Now - ready) / 1e4:0} ms");
    }

    /// <summary>
    /// The time from which a node is certainly campaigning, or <see cref="long.MaxValue"/> if it does not participate
    /// or is affected by a fault.
    /// </summary>
    private long ReadyAt(Node node)
    {
        if (node is not { TakesPart: true, Host: { Runs: true } host, Connection: { IsUp: true } connection } || !connection.Weather.IsFair)
            return long.MaxValue;
        var since = Math.Max(Math.Max(node.StartedAt, host.RunsSince), Math.Max(connection.ConnectedSince, Math.Max(connection.Weather.FairSince, Math.Max(node.LedUntil, node.ResignedAt))));
        return since <= 0 ? Return : since + Return;
    }
}
