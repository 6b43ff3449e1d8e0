namespace AspireElection.Tests.Simulation.Histories;

/// <summary>
/// If a healthy candidate is waiting, a released lease is acquired immediately, without waiting for expiry. Each waiter
/// that is affected by a fault may add one grace period. A release wakes only one waiter.
/// </summary>
internal sealed class HandsOverAtOnce(History history) : Checker(history)
{
    private static readonly long s_slack = TimeSpan.FromMilliseconds(60).Ticks;

    private readonly List<Node> _ready = [];
    private long _releasedAt = -1;
    private long _takenBy;
    private Node? _releasedBy;
    private int _asked;

    private long Settled => Now - 4 * History.Plan.Lease.Ticks;

    public override void Released(long token)
    {
        _releasedAt = -1;
        _ready.Clear();
        if (History.Reigns.FindLast(r => r.Token == token) is not { } reign)
            return;
        _ready.AddRange(History.Nodes.Where(n => n != reign.Node && IsReady(n, Settled)));
        if (_ready.Count == 0 || !IsStoreCalm(Settled) || !IsFair(reign.Node, Settled))
            return;
        var grace = History.Plan.Kind == StoreKind.Queue ? History.Plan.Lease.Ticks * 2 : (long)(Math.Min(History.Plan.Lease.Ticks / 4, 250 * TimeSpan.TicksPerMillisecond) * 1.25);
        var one = (History.Plan.Kind == StoreKind.Folder ? 60 : 20) * History.Plan.UsualDelay + s_slack;
        _releasedAt = Now;
        _takenBy = Now + one + (History.Nodes.Count - 1 - _ready.Count) * (grace + one);
        _releasedBy = reign.Node;
        _asked = 0;
    }

    public override void Served(int node, string what)
    {
        if (_releasedAt >= 0 && node != _releasedBy?.Index && what == "acquire" && ++_asked > 2 && History.CalmSince <= Settled)
            Fail($"one release caused {_asked} acquire requests");
        // The file store first claims the term number and then writes the record. A node that is hit by a fault between
        // the two steps blocks the election for a lease duration without having been granted the lease (seed 3160).
        if (_releasedAt >= 0 && what == "create the term" && node != _releasedBy?.Index && !_ready.Exists(n => n.Index == node))
            _takenBy = Now + 2 * History.Plan.Lease.Ticks;
        // An interrupted statement may hold the lock until its session reaches the idle timeout.
        if (_releasedAt >= 0 && what == "acquire the lease" && !_ready.Exists(n => n.Index == node))
            _takenBy = Now + 2 * History.Plan.Lease.Ticks;
    }

    public override void Began(Reign reign) => _releasedAt = -1;

    /// <summary>
    /// Stops checking if a node that is affected by a fault is granted the lease. It may never receive the grant, and
    /// the lease is then held until it expires.
    /// </summary>
    public override void Granted(string who, long token)
    {
        if (_releasedAt >= 0 && !_ready.Exists(n => n.Candidate?.Id.ToString() == who))
            _releasedAt = -1;
    }

    public override void Look()
    {
        if (_releasedAt < 0)
            return;
        if (!IsStoreCalm(_releasedAt) || !IsFair(_releasedBy!, _releasedAt) || !_ready.TrueForAll(n => IsReady(n, _releasedAt)))
            _releasedAt = -1;
        else if (Now > _takenBy)
            Fail($"no node has acquired the lease {(Now - _releasedAt) / 1e4} ms after its release");
    }

    private bool IsStoreCalm(long since) => History.StoreCalmSince is { } calm && calm <= since;

    /// <summary>
    /// Whether the releasing node, which also takes part in the handover, has been free of faults. Also true if its
    /// process has exited since.
    /// </summary>
    private static bool IsFair(Node node, long since) =>
        node is not { Host: { } host, Connection: { } connection } || (host.Runs && host.RunsSince <= since && connection.Weather.IsFair && connection.Weather.FairSince <= since);

    /// <summary>Whether the node is campaigning and has been free of faults since the given time.</summary>
    private static bool IsReady(Node node, long since) =>
        node is { TakesPart: true, Host: { Runs: true } host, Connection: { IsUp: true } connection } && node.StartedAt <= since && node.ResignedAt <= since && node.LedUntil <= since &&
        host.RunsSince <= since && connection.Weather.IsFair && connection.Weather.FairSince <= since && connection.ConnectedSince <= since;
}
