using AspireElection.Stores.Etcd;
using Etcdserverpb;
using Grpc.Core;
using Mvccpb;

namespace AspireElection.Tests.Histories;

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
    private ulong _raftTerm = 1;

    public override long? RemainingLease(Term term) =>
        LastTerm is { Released: false } last && last.Token == term.Token && last.Holder == term.Candidate &&
            _data.Find(last.Key)?.CreateRevision == last.Created &&
        _leases.TryGetValue(last.Lease, out var lease) && lease.EndsAt > Now ? InTrueTime(lease.EndsAt - Now) : null;

    public override IElectionStore CreateClient(Connection connection) =>
        new EtcdStore(EtcdOptions.Parse("http://simulated"), connection.Host.Clock, _ =>
            new SimulatedEtcdConnection(this, connection));

    /// <summary>Deletes all keys and notifies their watchers. The leases remain.</summary>
    public override void Wipe()
    {
        History.RecordStateLoss("all keys deleted", losesTerm: true);
        NotifyWatches(_data.DeleteAll(lease: null));
        History.OnLedgerLost();
    }

    public override void OnDisconnected(Connection connection) => _watches.RemoveAll(w => w.Connection == connection);

    /// <summary>
    /// Returns the name under which an etcd request appears in the simulation's event log and to the checkers.
    /// </summary>
    public static string NameOf(object request) => request switch
    {
        LeaseGrantRequest => "grant a lease",
        // A renewal is the only transaction that reads just the leader's own key.
        TxnRequest { Compare.Count: 0, Success: [{ RequestRange: { RangeEnd.IsEmpty: true } read }] }
            when read.Key.ToStringUtf8().StartsWith(EtcdKeys.Queue(History.Election), StringComparison.Ordinal) =>
                "renew",
        TxnRequest => "transaction",
        _ => request.GetType().Name,
    };

    /// <exception cref="RpcException">The server rejects the request.</exception>
    public object Execute(object request) => request switch
    {
        TxnRequest transaction => Execute(transaction),
        LeaseGrantRequest grant => new LeaseGrantResponse { ID = Grant(grant.TTL), TTL = grant.TTL },
        LeaseKeepAliveRequest keepAlive =>
            new LeaseKeepAliveResponse { Header = CreateHeader(), ID = keepAlive.ID, TTL = KeepAlive(keepAlive.ID) },
        LeaseTimeToLiveRequest query => new LeaseTimeToLiveResponse
        {
            TTL = _leases.TryGetValue(query.ID, out var lease)
                ? Math.Max(0, (lease.EndsAt - Now) / TimeSpan.TicksPerSecond)
                : -1,
        },
        LeaseRevokeRequest revoke =>
            Revoke(revoke.ID)
                ? new LeaseRevokeResponse()
                : throw new RpcException(new Status(StatusCode.NotFound, "no such lease")),
        _ => throw new NotSupportedException($"The simulated etcd does not implement {request.GetType().Name}."),
    };

    /// <summary>
    /// Starts an etcd watch at the requested start revision, or at the current revision if the request gives 0.
    /// </summary>
    public WatchResponse Watch(EtcdWatch watch)
    {
        _watches.Add(watch);
        var created = new WatchResponse { Header = CreateHeader(), Created = true };
        if (watch.Request.StartRevision > 0)
            created.Events.AddRange(_data.Since(watch.Request.StartRevision).Where(watch.Matches));
        return created;
    }

    public void RemoveWatch(EtcdWatch watch) => _watches.Remove(watch);

    protected override void OnStopped(bool losesData)
    {
        _watches.Clear();
        if (!losesData)
            return;
        History.RecordStateLoss("restarted empty", losesTerm: true);
        _leases.Clear();
        _data = new EtcdData();
        History.OnLedgerLost();
    }

    /// <summary>
    /// Resets all leases to their full TTL, because a new etcd leader does not know how much of each TTL has elapsed.
    /// </summary>
    protected override void OnStarted()
    {
        _raftTerm++;
        foreach (var (id, lease) in _leases.ToArray())
        {
            _leases[id] = (lease.Time, Now + lease.Time);
            ScheduleExpiry(id);
        }
    }

    private TermRecord? LastTerm => TermRecord.Parse(_data.Find(EtcdKeys.Term(History.Election))?.Value.ToStringUtf8());

    private ResponseHeader CreateHeader() => new() { MemberId = 1, RaftTerm = _raftTerm, Revision = _data.Revision };

    private TxnResponse Execute(TxnRequest transaction)
    {
        if (transaction.Success.Concat(transaction.Failure)
            .Any(o => o.RequestPut is { Lease: not 0 } put && !_leases.ContainsKey(put.Lease)))
            throw new RpcException(new Status(StatusCode.NotFound, "no such lease"));
        var before = LastTerm;
        var response = _data.Execute(transaction, out var changed);
        response.Header = CreateHeader();
        NotifyCheckers(before, changed);
        NotifyWatches(changed);
        return response;
    }

    private void NotifyCheckers(TermRecord? before, IReadOnlyList<Event> changed)
    {
        if (LastTerm is { } last && last != before)
        {
            var isReleased = before is { Released: false } &&
                changed.Any(e => e.Type == Event.Types.EventType.Delete && e.Kv.Key.ToStringUtf8() == before.Key);
            if (isReleased)
                History.OnReleased(before!.Token);
            if (!last.Released)
                History.OnGranted(last.Holder.ToString(), last.Token, []);
        }

        var ledger = EtcdKeys.Ledger(History.Election);
        foreach (var written in changed.Where(e =>
            e.Kv.Key.ToStringUtf8().StartsWith(ledger, StringComparison.Ordinal)))
        {
            var fence = Fence.Parse(_data.Find(EtcdKeys.Fence(History.Election))?.Value.ToStringUtf8())!.Value;
            History.OnLedgerWrite(
                new Term(History.Election, fence.Holder, fence.Token),
                written.Kv.Key.ToStringUtf8()[ledger.Length..],
                written.Kv.Value.ToStringUtf8());
        }
    }

    private void NotifyWatches(IReadOnlyList<Event> changed)
    {
        foreach (var watch in _watches.ToArray())
        {
            var notification = new WatchResponse { Header = CreateHeader() };
            notification.Events.AddRange(changed.Where(watch.Matches));
            if (notification.Events.Count > 0)
                watch.Connection.Notify(() => watch.Enqueue(notification));
        }
    }

    private long Grant(long seconds)
    {
        var time = TimeSpan.FromSeconds(seconds).Ticks;
        _leases[++_leaseIds] = (time, Now + time);
        ScheduleExpiry(_leaseIds);
        return _leaseIds;
    }

    /// <summary>Renews a lease. Returns its TTL in seconds, or 0 if it no longer exists.</summary>
    private long KeepAlive(long id)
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
        NotifyWatches(_data.DeleteAll(id));
        return true;
    }

    /// <summary>
    /// Schedules the expiry of a lease. etcd checks for expired leases twice a second, so the expiry may be late.
    /// </summary>
    private void ScheduleExpiry(long id)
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
                ScheduleExpiry(id);
        });
    }
}
