using AspireElection.Stores.Etcd;
using Etcdserverpb;
using Grpc.Core;
using Mvccpb;

namespace AspireElection.Tests.Simulation.Histories;

/// <summary>
/// A simulated etcd that implements the operations the store uses and has no election logic. A restart resets every
/// lease to its full TTL, and a restart without data also resets the revision.
/// </summary>
internal sealed class SimulatedEtcd(History history, double rate) : Server(history, rate)
{
    private static readonly long s_revokePeriod = TimeSpan.FromMilliseconds(500).Ticks;

    private readonly Dictionary<long, (long Time, long EndsAt)> _leases = [];
    private readonly List<EtcdWatch> _watches = [];
    private EtcdData _data = new();
    private long _leaseIds;
    private ulong _leaders = 1;

    public override long? LeaseLeft(Term term) =>
        LastTerm is { Released: false } last && last.Token == term.Token && last.Holder == term.Candidate && _data.Find(last.Key)?.CreateRevision == last.Created &&
        _leases.TryGetValue(last.Lease, out var lease) && lease.EndsAt > Now ? InTrueTime(lease.EndsAt - Now) : null;

    public override IElectionStore NewClient(Connection connection) =>
        new EtcdStore(EtcdOptions.Parse("http://simulated"), connection.Host.Clock, _ => new SimulatedEtcdConnection(this, connection));

    /// <summary>Deletes all keys and notifies their watchers. The leases remain.</summary>
    public override void Wipe()
    {
        History.StoreBrokeItsWord("all keys deleted", losesTerm: true);
        Tell(_data.DeleteAll(lease: null));
        History.Forgot();
    }

    public override void Disconnected(Connection connection) => _watches.RemoveAll(w => w.Connection == connection);

    /// <summary>Returns the name of a request for the history log and the checkers.</summary>
    public static string NameOf(object request) => request switch
    {
        LeaseGrantRequest => "grant a lease",
        // A renewal is the only transaction that reads just the leader's own key.
        TxnRequest { Compare.Count: 0, Success: [{ RequestRange: { RangeEnd.IsEmpty: true } look }] } when look.Key.ToStringUtf8().StartsWith(EtcdKeys.Line(History.Election), StringComparison.Ordinal) => "renew",
        TxnRequest => "transaction",
        _ => request.GetType().Name,
    };

    /// <exception cref="RpcException">The server rejects the request.</exception>
    public object Do(object request) => request switch
    {
        TxnRequest step => Do(step),
        LeaseGrantRequest wanted => new LeaseGrantResponse { ID = Grant(wanted.TTL), TTL = wanted.TTL },
        LeaseKeepAliveRequest kept => new LeaseKeepAliveResponse { Header = Head(), ID = kept.ID, TTL = Keep(kept.ID) },
        LeaseTimeToLiveRequest asked => new LeaseTimeToLiveResponse { TTL = _leases.TryGetValue(asked.ID, out var lease) ? Math.Max(0, (lease.EndsAt - Now) / TimeSpan.TicksPerSecond) : -1 },
        LeaseRevokeRequest ended => Revoke(ended.ID) ? new LeaseRevokeResponse() : throw new RpcException(new Status(StatusCode.NotFound, "no such lease")),
        _ => throw new NotSupportedException($"The simulated etcd does not implement {request.GetType().Name}."),
    };

    /// <summary>Starts a watch at its start revision, or at the current revision if that is 0.</summary>
    public WatchResponse Watch(EtcdWatch watch)
    {
        _watches.Add(watch);
        var begun = new WatchResponse { Header = Head(), Created = true };
        if (watch.Request.StartRevision > 0)
            begun.Events.AddRange(_data.Since(watch.Request.StartRevision).Where(watch.Concerns));
        return begun;
    }

    public void Forget(EtcdWatch watch) => _watches.Remove(watch);

    protected override void Stopped(bool losesData)
    {
        _watches.Clear();
        if (!losesData)
            return;
        History.StoreBrokeItsWord("restarted empty", losesTerm: true);
        _leases.Clear();
        _data = new EtcdData();
        History.Forgot();
    }

    /// <summary>
    /// Resets all leases to their full TTL, because a new etcd leader does not know how much of it has elapsed.
    /// </summary>
    protected override void Started()
    {
        _leaders++;
        foreach (var (id, lease) in _leases.ToArray())
        {
            _leases[id] = (lease.Time, Now + lease.Time);
            EndInTime(id);
        }
    }

    private TermRecord? LastTerm => TermRecord.Parse(_data.Find(EtcdKeys.Term(History.Election))?.Value.ToStringUtf8());

    private ResponseHeader Head() => new() { MemberId = 1, RaftTerm = _leaders, Revision = _data.Revision };

    private TxnResponse Do(TxnRequest step)
    {
        if (step.Success.Concat(step.Failure).Any(o => o.RequestPut is { Lease: not 0 } put && !_leases.ContainsKey(put.Lease)))
            throw new RpcException(new Status(StatusCode.NotFound, "no such lease"));
        var before = LastTerm;
        var answer = _data.Do(step, out var changed);
        answer.Header = Head();
        TellCheckers(before, changed);
        Tell(changed);
        return answer;
    }

    private void TellCheckers(TermRecord? before, IReadOnlyList<Event> changed)
    {
        if (LastTerm is { } last && last != before)
        {
            var isGivenBack = before is { Released: false } && changed.Any(e => e.Type == Event.Types.EventType.Delete && e.Kv.Key.ToStringUtf8() == before.Key);
            if (isGivenBack)
                History.Released(before!.Token);
            if (!last.Released)
                History.Granted(last.Holder.ToString(), last.Token, []);
        }

        var ledger = EtcdKeys.Ledger(History.Election);
        foreach (var written in changed.Where(e => e.Kv.Key.ToStringUtf8().StartsWith(ledger, StringComparison.Ordinal)))
        {
            var fence = Fence.Parse(_data.Find(EtcdKeys.Fence(History.Election))?.Value.ToStringUtf8())!.Value;
            History.Recorded(new Term(History.Election, fence.Holder, fence.Token), written.Kv.Key.ToStringUtf8()[ledger.Length..], written.Kv.Value.ToStringUtf8());
        }
    }

    private void Tell(IReadOnlyList<Event> changed)
    {
        foreach (var watch in _watches.ToArray())
        {
            var told = new WatchResponse { Header = Head() };
            told.Events.AddRange(changed.Where(watch.Concerns));
            if (told.Events.Count > 0)
                watch.Connection.Tell(() => watch.Tell(told));
        }
    }

    private long Grant(long seconds)
    {
        var time = TimeSpan.FromSeconds(seconds).Ticks;
        _leases[++_leaseIds] = (time, Now + time);
        EndInTime(_leaseIds);
        return _leaseIds;
    }

    /// <summary>Renews a lease. Returns its TTL in seconds, or 0 if it no longer exists.</summary>
    private long Keep(long id)
    {
        if (!_leases.TryGetValue(id, out var lease))
            return 0;
        _leases[id] = (lease.Time, Now + lease.Time);
        return lease.Time / TimeSpan.TicksPerSecond;
    }

    private bool Revoke(long id)
    {
        if (!_leases.Remove(id))
            return false;
        Tell(_data.DeleteAll(id));
        return true;
    }

    /// <summary>
    /// Schedules the expiry of a lease. etcd checks for expired leases twice a second, so it may be late.
    /// </summary>
    private void EndInTime(long id)
    {
        if (!_leases.TryGetValue(id, out var lease))
            return;
        AtServerTime(lease.EndsAt + (id * 7919 % 5 * s_revokePeriod / 5), () =>
        {
            if (!IsUp || !_leases.TryGetValue(id, out var now))
                return;
            if (now.EndsAt <= Now)
                Revoke(id);
            else
                EndInTime(id);
        });
    }
}
