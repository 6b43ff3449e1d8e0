using AspireElection.Stores.Postgres;
using Npgsql;

namespace AspireElection.Tests.Histories;

/// <summary>
/// A simulated PostgreSQL server. It ends sessions that exceed their idle timeout, releases the locks of an ended
/// session one at a time, and can slow down an individual session.
/// </summary>
internal sealed class SessionServer(History history, double rate) : Server(history, rate)
{
    private readonly List<SessionClient> _clients = [];
    private readonly SortedDictionary<int, Backend> _backends = [];
    private readonly List<Waiting> _waiting = [];
    private readonly SeededRandom _random = new SeededRandom(history.Plan.Seed).Fork(77);
    private SessionTables? _tables;
    private int _pids;
    private int _epoch;
    private long _startedAt;
    private long _wallStep;
    private long _steppedForwardAt = long.MinValue;

    public TimeSpan LeaseDuration => History.Plan.LeaseDuration;

    /// <summary>The time by which renewals are recorded, in microseconds. Steps do not affect fencing tokens.</summary>
    public long WallTime => Microseconds + _wallStep / TimeSpan.TicksPerMicrosecond;

    public SessionTables Tables =>
        _tables ??=
            new SessionTables(History, _backends.ContainsKey, holder => _backends.Values.Any(b => b.Holder == holder));

    public override IElectionStore CreateClient(Connection connection)
    {
        var client = new SessionClient(this, connection);
        _clients.Add(client);
        return client;
    }

    public Backend Open(SessionClient client)
    {
        var backend = new Backend(++_pids, client);
        return _backends[backend.Pid] = backend;
    }

    /// <summary>
    /// Runs a statement, with a delay if the session is slow. A statement that exceeds its timeout is canceled after
    /// partial progress.
    /// </summary>
    public void Run<T>(Backend backend, TimeSpan limit, IResponder<T> responder, Func<double, T> statement)
    {
        var slow = backend.SlowUntil - Now;
        if (slow <= 0)
        {
            Finish(1);
            return;
        }

        backend.AbortStatement = () => responder.Reject(new NpgsqlException("the session has ended"));
        if (limit > TimeSpan.Zero && slow > limit.Ticks)
            AtServerTime(Now + limit.Ticks, () => Finish(_random.NextDouble()));
        else
            AtServerTime(Now + slow, () => Finish(1));

        void Finish(double progress)
        {
            if (!backend.IsOpen)
                return;
            backend.AbortStatement = null;
            RestartIdleTimer(backend);
            try
            {
                var result = statement(progress);
                if (progress < 1)
                    throw Error(PostgresErrorCodes.QueryCanceled, "canceling statement due to statement timeout");
                responder.Respond(result);
            }
            catch (PostgresException exception)
            {
                responder.Reject(exception);
            }
        }
    }

    public void StepWallClock(long ticks)
    {
        _wallStep += ticks;
        if (ticks > 0)
            _steppedForwardAt = History.Time.Now;
    }

    public bool KeepAlive(Backend backend, TimeSpan leaseDuration)
    {
        ThrowUnlessWritable();
        Tables.RecordRenewal(backend.Holder, WallTime);
        backend.IdleTimeout = leaseDuration.Ticks;
        RestartIdleTimer(backend);
        return true;
    }

    public AcquireResponse Acquire(
        Backend backend,
        IReadOnlyList<AcquireRequest> requests,
        long trustedTime,
        double progress,
        TimeSpan leaseDuration)
    {
        ThrowUnlessWritable();
        if (progress < 1)
        {
            foreach (var request in requests.Take((int)(requests.Count * progress * 2)))
                Tables.LockOnly(backend.Pid, request.Candidacy.Election);
            return new([], WallTime);
        }

        Tables.DeleteRenewal(backend.Holder - 1);
        AcquireResult[] results = [.. requests.Select(request => Acquire(backend, request, trustedTime))];
        if (results.Any(a => a is AcquireResult.Acquired))
            KeepAlive(backend, leaseDuration);

        return new(results, WallTime);
    }

    public bool Release(Backend backend, IReadOnlyCollection<HeldLease> leases, bool isLast, double progress)
    {
        foreach (var lease in IsActive(FaultKind.ReadOnlyServer) ? [] : leases)
        {
            if (!lease.IsReleasedByLeader)
                Tables.TryVacate(lease.Term, Now, dropsHolder: true);
            else if (Tables.TryMarkReleased(lease.Term, Now) && lease.Term.Election == History.Election)
                History.OnReleased(lease.Term.Token);
        }

        foreach (var lease in leases.Take((int)(leases.Count * progress)))
            Tables.Unlock(backend.Pid, lease.Term.Election);
        if (progress < 1)
            return false;
        if (isLast)
        {
            backend.IdleTimeout = 0;
            var before = backend.Holder++;
            WakeAll(w => w.Holder == before);
        }

        // A lease without a term was never visible to other nodes.
        foreach (var lease in isLast ? [] : leases.Where(s => s.Term.Token > 0))
            Notify(lease.Term.Election, isFree: true);
        return true;
    }

    public bool Vacate(Term term)
    {
        if (IsActive(FaultKind.ReadOnlyServer) || !Tables.TryVacate(term, Now))
            return false;

        Notify(term.Election, isFree: true);
        Notify(term.Election, isFree: false);
        return true;
    }

    public bool UpdateWaitersAndNotify(
        Backend backend, IReadOnlyList<WaiterChange> waiters, IReadOnlyList<string> elections)
    {
        Tables.Register(waiters, backend.Pid);
        foreach (var election in elections)
            Notify(election, isFree: false);
        return true;
    }

    /// <summary>
    /// Responds with true when the session that holds the leases has ended or released one of them, or with false after
    /// the timeout.
    /// </summary>
    public void Wait(Backend backend, long holder, List<string> elections, TimeSpan timeout, IResponder<bool> responder)
    {
        if (!_backends.Values.Any(b => b.Holder == holder) ||
            elections.Exists(e => Tables.RowOf(e) is not { OnReleased: false } row || row.Holder != holder))
        {
            responder.Respond(true);
            return;
        }

        var waiting = new Waiting(backend, holder, responder);
        _waiting.Add(waiting);
        backend.AbortStatement = () => responder.Reject(new NpgsqlException("the session has ended"));
        AtServerTime(Now + timeout.Ticks, () =>
        {
            if (!_waiting.Remove(waiting))
                return;
            backend.AbortStatement = null;
            responder.Respond(false);
        });
    }

    /// <summary>Models <see cref="LeaseQuery"/>.</summary>
    public LeaseRead ReadLease(string election)
    {
        if (Tables.RowOf(election) is not { } row)
            return new(null, TimeSpan.Zero, WallTime);
        if (IsHeld(election))
            return new(row, row.LeaseDuration, WallTime);

        return !row.IsVacated && WallTime - Tables.RenewalOf(row) is { } age and >= 0
            ? new(row, row.LeaseDuration - TimeSpan.FromMicroseconds(age), WallTime)
            : new(row, TimeSpan.Zero, WallTime);
    }

    public bool Close(Backend backend)
    {
        End(backend, notify: false);
        return true;
    }

    public override long? RemainingLease(Term term)
    {
        if (SessionOf(term) is not { AbortStatement: null } backend)
            return null;

        var remaining = backend.IdleSince + backend.IdleTimeout - Now;
        // The session can end at any moment, and the lease then lasts only as long as its recorded renewal.
        if (_wallStep == 0 && Tables.RenewalOf(Tables.RowOf(term.Election)!) is { } renewedAt)
            remaining = Math.Min(remaining, LeaseDuration.Ticks - (WallTime - renewedAt - 1) * 10);

        return InTrueTime(remaining);
    }

    /// <summary>Returns the session that holds the term's lease, if any.</summary>
    public Backend? SessionOf(Term term) =>
        Tables.RowOf(term.Election) is { } row && row.Token == term.Token && row.Id == term.Candidate &&
            IsHeld(term.Election)
            ? _backends.GetValueOrDefault(row.Backend)
            : null;

    /// <summary>Terminates a random session, preferring those that hold leases.</summary>
    public override bool TerminateHolderSession()
    {
        if (PickSession() is not { } backend)
            return false;
        RecordLockLoss(backend, "an administrator ended a session");
        End(backend, notify: true);
        return true;
    }

    public override void SlowSession(long ticks)
    {
        if (PickSession() is { } backend)
            backend.SlowUntil = Now + ticks;
    }

    public override void LockRow(string? election) => Tables.LockedRow = election;

    public override void Wipe() =>
        throw new NotSupportedException("The simulation never empties the tables of a running server.");

    public override void OnDisconnected(Connection connection)
    {
        foreach (var backend in _backends.Values.Where(b => b.Client.Owner == connection).ToArray())
        {
            if (connection.Host.IsAlive)
                RecordLockLoss(backend, "a holder's connection was reset");
            End(backend, notify: false);
        }

        foreach (var client in _clients.Where(c => c.Owner == connection))
            client.IsListening = false;
        if (!connection.Host.IsAlive)
            _clients.RemoveAll(c => c.Owner == connection);
    }

    protected override void OnStopped(bool losesData)
    {
        foreach (var backend in _backends.Values)
        {
            backend.IsOpen = false;
        }

        _backends.Clear();
        _waiting.Clear();
        _epoch++;
        foreach (var client in _clients)
            client.IsListening = false;
        // Half of all server stops are crashes. The choice is a hash of the time, because drawing a random number would
        // change the simulated history of every seed.
        Tables.Stop(((ulong)Now * 0x9E3779B97F4A7C15) >> 63 == 0, losesData, Now);
        if (!losesData)
            return;
        History.RecordStateLoss("restarted empty", losesTerm: true);
        History.SideChecker?.OnStateLost(null);
        History.OnLedgerLost();
    }

    protected override void OnStarted() => _startedAt = Now;

    private static PostgresException Error(string code, string text) => new(text, "ERROR", "ERROR", code);

    private bool IsHeld(string election) =>
        Tables.RowOf(election) is { IsVacated: false } row && row.Epoch == _epoch &&
        Tables.HolderOf(election) == row.Backend;

    private bool IsActive(FaultKind kind) => History.ActiveFaults.Any(fault => fault.Kind == kind);

    private void ThrowUnlessWritable()
    {
        if (IsActive(FaultKind.ReadOnlyServer))
            throw Error(PostgresErrorCodes.ReadOnlySqlTransaction, "cannot execute INSERT in a read-only transaction");
        if (IsActive(FaultKind.TableLock))
            throw Error(PostgresErrorCodes.LockNotAvailable, "canceling statement due to lock timeout");
    }

    private AcquireResult Acquire(Backend backend, AcquireRequest request, long trustedTime)
    {
        var (election, before) = (request.Candidacy.Election, Tables.RowOf(request.Candidacy.Election)?.Token ?? 0);
        var server = (_epoch, Now - _startedAt, Math.Min(WallTime, trustedTime));
        var result = Tables.Acquire(backend, request, server, Now, Microseconds, UtcNow);
        if (result is not AcquireResult.Acquired acquired)
            return result;
        if (HasMissedClockStep(backend.Client))
            ExcuseOverlap(election);
        if (election == History.Election)
            History.OnGranted(
                request.Candidacy.Id.ToString(),
                acquired.Token,
                before < request.OldestTrustedTerm ? [request.OldestTrustedTerm] : []);
        else
            History.SideChecker?.OnSideGranted(new Term(election, request.Candidacy.Id, acquired.Token));
        return result;
    }

    /// <summary>A process that first read the server's clock after a step cannot know of that step.</summary>
    private bool HasMissedClockStep(SessionClient client) =>
        _steppedForwardAt > History.Time.Now - LeaseDuration.Ticks && client.FirstSawTimeAt >= _steppedForwardAt;

    private void ExcuseOverlap(string election)
    {
        if (election == History.Election)
            History.DataLosses.Add((History.Time.Now, false));
        else
            History.SideChecker?.OnStateLost(election);
    }

    /// <summary>Picks a random session, preferring those that hold leases.</summary>
    private Backend? PickSession()
    {
        var all = _backends.Values.ToArray();
        var some = all.Where(b => Tables.LeasesOf(b.Pid).Count > 0 == _random.NextBool(0.7)).ToArray();
        some = some.Length == 0 ? all : some;
        return some.Length == 0 ? null : some[_random.Next(some.Length)];
    }

    private void WakeAll(Predicate<Waiting> woken)
    {
        foreach (var waiting in _waiting.FindAll(woken))
        {
            _waiting.Remove(waiting);
            waiting.Backend.AbortStatement = null;
            waiting.Responder.Respond(true);
        }
    }

    /// <summary>
    /// Records that a session loses its locks before its idle timeout. This counts as a state loss only in the
    /// elections whose lease it holds, and excuses two leaders only with failover on disconnect.
    /// </summary>
    private void RecordLockLoss(Backend backend, string cause)
    {
        if (History.Plan.FailsOverOnDisconnect)
            backend.Client.Owner.Host.LostLocksAt = History.Time.Now;
        foreach (var election in History.Elections.Where(e => Tables.HolderOf(e) == backend.Pid))
        {
            if (election == History.Election)
                History.RecordStateLoss(cause);
            else if (History.Plan.FailsOverOnDisconnect)
                History.SideChecker?.OnStateLost(election);
        }
    }

    private void RestartIdleTimer(Backend backend)
    {
        backend.IdleSince = Now;
        if (backend.IdleTimeout > 0)
            ScheduleIdleCheck(backend, Now + backend.IdleTimeout);
    }

    /// <summary>
    /// Schedules a check of the session's idle timeout, unless an earlier check is pending, which then schedules the
    /// next one.
    /// </summary>
    private void ScheduleIdleCheck(Backend backend, long due)
    {
        if (due >= backend.NextIdleCheckAt)
            return;
        backend.NextIdleCheckAt = due;
        AtServerTime(due, () =>
        {
            if (backend.NextIdleCheckAt == due)
                EndIfIdle(backend);
        });
    }

    private void EndIfIdle(Backend backend)
    {
        backend.NextIdleCheckAt = long.MaxValue;
        if (!backend.IsOpen || backend.IdleTimeout == 0)
            return;
        var due = backend.IdleSince + backend.IdleTimeout;
        if (backend.AbortStatement is not null)
            ScheduleIdleCheck(backend, Now + backend.IdleTimeout);
        else if (due <= Now)
            End(backend, notify: true);
        else
            ScheduleIdleCheck(backend, due);
    }

    private void End(Backend backend, bool notify)
    {
        if (!backend.IsOpen)
            return;
        backend.IsOpen = false;
        backend.AbortStatement?.Invoke();
        _backends.Remove(backend.Pid);
        _waiting.RemoveAll(w => w.Backend == backend);
        if (notify)
            backend.Client.Owner.Notify(() => backend.Client.OnSessionEnded(backend.Pid));
        // When a session ends, the lock that other sessions wait on is released first, and then its leases one at a
        // time.
        WakeAll(w => w.Holder == backend.Holder);
        var at = Now;
        foreach (var election in Tables.LeasesOf(backend.Pid))
            AtServerTime(at += _random.Next(5000), () => Tables.Unlock(backend.Pid, election));
    }

    private void Notify(string election, bool isFree)
    {
        foreach (var client in _clients)
        {
            // Notifications are lost together with the listening session, which a network fault may end.
            if (!client.Owner.Conditions.IsHealthy && _random.NextBool(0.2))
                continue;
            if (client.IsListening)
                client.Owner.Notify(() => client.Listening?.OnNotification(election, isFree));
        }
    }

    /// <summary>The row of an election's last term, how long its lease remains, and the server's time.</summary>
    public sealed record LeaseRead(TermRow? Row, TimeSpan Remaining, long ServerTime);

    private sealed record Waiting(Backend Backend, long Holder, IResponder<bool> Responder);
}
