namespace AspireElection.Tests.Histories;

/// <summary>
/// If a healthy candidate is waiting, a released lease is acquired immediately, without waiting for expiry. Each waiter
/// that is affected by a fault may add one grace period. A release wakes only one waiter.
/// </summary>
internal sealed class HandoverIsImmediate(History history) : Checker(history)
{
    private static readonly long s_slack = TimeSpan.FromMilliseconds(60).Ticks;

    private readonly List<Node> _ready = [];
    private readonly HashSet<int> _joining = [];
    private long _releasedAt = -1;
    private long _acquireDeadline;
    private Node? _releasedBy;
    private int _acquireRequests;

    private long StableCutoff => Now - 4 * History.Plan.LeaseDuration.Ticks - (History.Polling?.Stall ?? 0);

    public override void OnReleased(long token)
    {
        _releasedAt = -1;
        _ready.Clear();
        if (History.Periods.FindLast(r => r.Token == token) is not { } period)
            return;
        _ready.AddRange(History.Nodes.Where(n => n != period.Node && IsReady(n, StableCutoff)));
        if (_ready.Count == 0 || !IsStoreFaultFree(StableCutoff) || !IsHealthy(period.Node, StableCutoff))
            return;
        var grace = History.Plan.Kind == StoreKind.Queue
            ? History.Plan.LeaseDuration.Ticks * 2
            : (long)(Math.Min(History.Plan.LeaseDuration.Ticks / 4, 250 * TimeSpan.TicksPerMillisecond) * 1.25);
        var attemptTime = (History.Plan.Kind == StoreKind.Folder ? 60 : 20) * History.Plan.BaseLatency + s_slack;
        _releasedAt = Now;
        _acquireDeadline = Now + attemptTime + (History.Nodes.Count - 1 - _ready.Count) * (grace + attemptTime);
        if (History is { Polling: { } polling, Server: RecordServer records })
            _acquireDeadline = Now + GetHandoverTime(polling, records.Changes);
        _releasedBy = period.Node;
        _acquireRequests = 0;
    }

    /// <summary>
    /// On a record store, the next candidate acquires the lease at its next poll, which is soon if it knows that it is
    /// next. If it is not ready, the others wait for its reservation and then for their turn. Each node that is not
    /// ready may also withdraw, which starts a new reservation.
    /// </summary>
    private long GetHandoverTime(PollingBounds polling, RecordChanges changes)
    {
        if (changes.Lease.Queue is [var next, ..] && _ready.Exists(n => n.Candidate!.Id == next.Id))
            return (changes.NextSince + polling.SlowPoll < Now ? polling.FirstPoll : polling.SlowPoll) + polling.Write;
        var reservations = History.Nodes.Count - _ready.Count;
        return (reservations * (polling.SlowPoll + polling.Reservation)) + polling.Slots + polling.Write;
    }

    public override void OnRequestServed(int node, string operation)
    {
        // A candidate subscribes and then joins the queue with an acquire request, which no release has caused.
        if (operation == "subscribe")
            _joining.Add(node);
        if (operation == "acquire" && !_joining.Remove(node) && _releasedAt >= 0 && node != _releasedBy?.Index &&
            ++_acquireRequests > 2 && History.FaultFreeSince <= StableCutoff)
            Fail($"one release caused {_acquireRequests} acquire requests");
        // The file store first claims the term number and then writes the lease record. A node that is hit by a fault
        // between the two steps blocks the election for a lease duration without having been granted the lease (seed
        // 3160).
        if (_releasedAt >= 0 && operation == "create the term" && node != _releasedBy?.Index &&
            !_ready.Exists(n => n.Index == node))
            _acquireDeadline = Now + 2 * History.Plan.LeaseDuration.Ticks;
        // An interrupted acquire statement may hold the database lock until its session reaches the idle timeout.
        if (_releasedAt >= 0 && operation == "acquire the lease" && !_ready.Exists(n => n.Index == node))
            _acquireDeadline = Now + 2 * History.Plan.LeaseDuration.Ticks;
    }

    public override void OnLeadershipStarted(LeadershipPeriod period) => _releasedAt = -1;

    /// <summary>
    /// Stops timing the handover if a node that is affected by a fault is granted the lease. That node may never
    /// receive the grant, and the lease is then held until it expires.
    /// </summary>
    public override void OnGranted(string candidateId, long token)
    {
        if (_releasedAt >= 0 && !_ready.Exists(n => n.Candidate?.Id.ToString() == candidateId))
            _releasedAt = -1;
    }

    public override void Check()
    {
        if (_releasedAt < 0)
            return;
        if (!IsStoreFaultFree(_releasedAt) || !IsHealthy(_releasedBy!, _releasedAt) ||
            !_ready.TrueForAll(n => IsReady(n, _releasedAt)))
            _releasedAt = -1;
        else if (Now > _acquireDeadline)
            Fail($"no node has acquired the lease {(Now - _releasedAt) / 1e4} ms after its release");
    }

    private bool IsStoreFaultFree(long since) =>
        History.StoreFaultFreeSince is { } faultFreeSince && faultFreeSince <= since;

    /// <summary>
    /// Whether the node that released the lease, which also takes part in the handover, has been free of faults. Also
    /// true if its process has exited since.
    /// </summary>
    private static bool IsHealthy(Node node, long since) =>
        node is not { Host: { } host, Connection: { } connection } ||
        (host.IsRunning && host.RunningSince <= since && connection.Conditions.IsHealthy &&
            connection.Conditions.HealthySince <= since);

    /// <summary>Whether the node is campaigning and has been free of faults since the given time.</summary>
    private bool IsReady(Node node, long since) =>
        node is { IsParticipating: true, Host: { IsRunning: true } host, Connection: { IsUp: true } connection } &&
        node.StartedAt <= since && node.ResignedAt <= since && node.LedUntil <= since &&
        host.RunningSince <= since && connection.Conditions.IsHealthy && connection.Conditions.HealthySince <= since &&
        connection.ConnectedSince <= since && (History.Polling is null || node.PriorityChangedAt <= since);
}
