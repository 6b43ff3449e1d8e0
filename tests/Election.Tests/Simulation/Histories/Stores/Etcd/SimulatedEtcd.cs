using AspireElection.Stores.Etcd;
using Etcdserverpb;
using Grpc.Core;
using Mvccpb;

namespace AspireElection.Tests.Simulation.Histories;

/// <summary>
/// An etcd that knows what the store uses, and nothing of elections. A restart gives every lease its whole time again; a server that comes back
/// empty begins its revisions anew.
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

    /// <summary>All keys are deleted: whoever watches its own hears of it. The leases live on.</summary>
    public override void Wipe()
    {
        History.StoreBrokeItsWord("all keys deleted", losesTerm: true);
        Tell(_data.DeleteAll(lease: null));
        History.Forgot();
    }

    public override void Disconnected(Connection connection) => _watches.RemoveAll(w => w.Connection == connection);

    /// <summary>What a request is called in the log of a history, and by the checkers.</summary>
    public static string NameOf(object request) => request switch
    {
        LeaseGrantRequest => "grant a lease",
        // Who leads looks at its key alone.
        TxnRequest { Compare.Count: 0, Success: [{ RequestRange: { RangeEnd.IsEmpty: true } look }] } when look.Key.ToStringUtf8().StartsWith(EtcdKeys.Line(History.Election), StringComparison.Ordinal) => "renew",
        TxnRequest => "step",
        _ => request.GetType().Name,
    };

    /// <exception cref="RpcException">It is refused.</exception>
    public object Do(object request) => request switch
    {
        TxnRequest step => Do(step),
        LeaseGrantRequest wanted => new LeaseGrantResponse { ID = Grant(wanted.TTL), TTL = wanted.TTL },
        LeaseKeepAliveRequest kept => new LeaseKeepAliveResponse { Header = Head(), ID = kept.ID, TTL = Keep(kept.ID) },
        LeaseTimeToLiveRequest asked => new LeaseTimeToLiveResponse { TTL = _leases.TryGetValue(asked.ID, out var lease) ? Math.Max(0, (lease.EndsAt - Now) / TimeSpan.TicksPerSecond) : -1 },
        LeaseRevokeRequest ended => Revoke(ended.ID) ? new LeaseRevokeResponse() : throw new RpcException(new Status(StatusCode.NotFound, "no such lease")),
        _ => throw new NotSupportedException($"The store asks for no {request.GetType().Name}."),
    };

    /// <summary>Tells all changes of the keys from a revision on; 0 means from now on.</summary>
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

    /// <summary>A new leader of the cluster does not know how much of a lease is over.</summary>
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

    /// <summary>For how many seconds; 0 where there is no such lease any more.</summary>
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

    /// <summary>Leases that are over are looked for twice a second.</summary>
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
