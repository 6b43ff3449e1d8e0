using AspireElection.Stores.Postgres;
using Npgsql;

namespace AspireElection.Tests.Simulation.Histories;

/// <summary>
/// A simulated PostgreSQL server. It ends sessions that exceed their idle timeout, releases the locks of an ended
/// session one at a time, and can slow down an individual session.
/// </summary>
internal sealed class SessionServer(History history, double rate) : Server(history, rate)
{
    private readonly List<SessionClient> _clients = [];
    private readonly SortedDictionary<int, Backend> _backends = [];
    private readonly List<Waiting> _waiting = [];
    private readonly Dice _dice = new Dice(history.Plan.Seed).For(77);
    private SessionTables? _tables;
    private int _pids;
    private int _epoch;
    private long _startedAt;

    public TimeSpan Lease => History.Plan.Lease;

    public SessionTables Tables => _tables ??= new SessionTables(History, _backends.ContainsKey, holder => _backends.Values.Any(b => b.Holder == holder));

    public override IElectionStore NewClient(Connection connection)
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
    public void Run<T>(Backend backend, TimeSpan limit, IAnswer<T> answer, Func<double, T> statement)
    {
        var slow = backend.SlowUntil - Now;
        if (slow <= 0)
        {
            Finish(1);
            return;
        }

        backend.BreakOff = () => answer.Refuse(new NpgsqlException("the session has ended"));
        if (limit > TimeSpan.Zero && slow > limit.Ticks)
            AtServerTime(Now + limit.Ticks, () => Finish(_dice.NextDouble()));
        else
            AtServerTime(Now + slow, () => Finish(1));

        void Finish(double done)
        {
            if (!backend.IsOpen)
                return;
            backend.BreakOff = null;
            Idle(backend);
            try
            {
                var result = statement(done);
                if (done < 1)
                    throw Error(PostgresErrorCodes.QueryCanceled, "canceling statement due to statement timeout");
                answer.Give(result);
            }
            catch (PostgresException refused)
            {
                answer.Refuse(refused);
            }
        }
    }

    public bool Beat(Backend backend, TimeSpan lease)
    {
        backend.IdleTimeout = lease.Ticks;
        Idle(backend);
        return true;
    }

    public TakeAnswer[] Take(Backend backend, IReadOnlyList<Wish> wishes, double done, TimeSpan lease)
    {
        if (done < 1)
        {
            foreach (var wish in wishes.Take((int)(wishes.Count * done * 2)))
                Tables.LockOnly(backend.Pid, wish.Candidacy.Election);
            return [];
        }

        TakeAnswer[] answers = [.. wishes.Select(wish => Take(backend, wish))];
        if (answers.Any(a => a is TakeAnswer.Taken))
        {
            backend.IdleTimeout = lease.Ticks;
            Idle(backend);
        }

        return answers;
    }

    public bool GiveBack(Backend backend, IReadOnlyCollection<HeldSeat> seats, bool isLast, double done)
    {
        foreach (var term in seats.Where(s => s.IsGivenBack).Select(s => s.Term))
        {
            if (Tables.Mark(term, Now) && term.Election == History.Election)
                History.Released(term.Token);
        }

        foreach (var seat in seats.Take((int)(seats.Count * done)))
            Tables.Unlock(backend.Pid, seat.Term.Election);
        if (done < 1)
            return false;
        if (isLast)
        {
            backend.IdleTimeout = 0;
            var before = backend.Holder++;
            WakeAll(w => w.Holder == before);
        }

        foreach (var seat in isLast ? [] : seats)
            Notify(seat.Term.Election, isFree: true);
        return true;
    }

    public bool Tell(Backend backend, IReadOnlyList<WaiterChange> waiters, IReadOnlyList<string> elections)
    {
        Tables.Register(waiters, backend.Pid);
        foreach (var election in elections)
            Notify(election, isFree: false);
        return true;
    }

    /// <summary>
    /// Responds with true when the holder has ended or released one of the leases, or with false after the timeout.
    /// </summary>
    public void Wait(Backend backend, long holder, List<string> elections, TimeSpan longest, IAnswer<bool> answer)
    {
        if (!_backends.Values.Any(b => b.Holder == holder) || elections.Exists(e => Tables.RowOf(e) is not { Released: false } row || row.Holder != holder))
        {
            answer.Give(true);
            return;
        }

        var waiting = new Waiting(backend, holder, answer);
        _waiting.Add(waiting);
        backend.BreakOff = () => answer.Refuse(new NpgsqlException("the session has ended"));
        AtServerTime(Now + longest.Ticks, () =>
        {
            if (!_waiting.Remove(waiting))
                return;
            backend.BreakOff = null;
            answer.Give(false);
        });
    }

    /// <summary>Returns the row of the last term, and whether that term's session still holds the lock.</summary>
    public (TermRow? Row, bool IsHeld) LookAt(string election) =>
        (Tables.RowOf(election), Tables.RowOf(election) is { } row && row.Epoch == _epoch && Tables.HolderOf(election) == row.Backend);

    public bool Close(Backend backend)
    {
        End(backend, tell: false);
        return true;
    }

    public override long? LeaseLeft(Term term) =>
        SessionOf(term) is { BreakOff: null } backend ? InTrueTime(backend.IdleSince + backend.IdleTimeout - Now) : null;

    /// <summary>Returns the session that holds the term's lease, if any.</summary>
    public Backend? SessionOf(Term term) =>
        Tables.RowOf(term.Election) is { } row && row.Token == term.Token && row.Id == term.Candidate && LookAt(term.Election).IsHeld
            ? _backends.GetValueOrDefault(row.Backend)
            : null;

    /// <summary>Terminates a random session, preferring those that hold leases.</summary>
    public override bool EndHoldersSession()
    {
        if (Draw() is not { } backend)
            return false;
        Break(backend, "an administrator ended a session");
        End(backend, tell: true);
        return true;
    }

    public override void SlowSession(long ticks)
    {
        if (Draw() is { } backend)
            backend.SlowUntil = Now + ticks;
    }

    public override void LockRow(string? election) => Tables.LockedRow = election;

    public override void Wipe() => throw new NotSupportedException("The simulation never empties the tables of a running server.");

    public override void Disconnected(Connection connection)
    {
        foreach (var backend in _backends.Values.Where(b => b.Client.Owner == connection).ToArray())
        {
            if (connection.Host.IsAlive)
                Break(backend, "a holder's connection was reset");
            End(backend, tell: false);
        }

        foreach (var client in _clients.Where(c => c.Owner == connection))
            client.Listens = false;
        if (!connection.Host.IsAlive)
            _clients.RemoveAll(c => c.Owner == connection);
    }

    protected override void Stopped(bool losesData)
    {
        foreach (var backend in _backends.Values)
        {
            backend.IsOpen = false;
        }

        _backends.Clear();
        _waiting.Clear();
        _epoch++;
        foreach (var client in _clients)
            client.Listens = false;
        // Half of all stops are crashes. The choice is a hash of the time, because drawing a random number would change
        // the history of every seed.
        Tables.Stop(((ulong)Now * 0x9E3779B97F4A7C15) >> 63 == 0, losesData, Now);
        if (!losesData)
            return;
        History.StoreBrokeItsWord("restarted empty", losesTerm: true);
        History.Sides?.Broke(null);
        History.Forgot();
    }

    protected override void Started() => _startedAt = Now;

    private static PostgresException Error(string code, string text) => new(text, "ERROR", "ERROR", code);

    private TakeAnswer Take(Backend backend, Wish wish)
    {
        var (election, before) = (wish.Candidacy.Election, Tables.RowOf(wish.Candidacy.Election)?.Token ?? 0);
        var answer = Tables.Take(backend, wish, (_epoch, Now - _startedAt), Now, Microseconds, UtcNow);
        if (answer is not TakeAnswer.Taken taken)
            return answer;
        if (election == History.Election)
            History.Granted(wish.Candidacy.Id.ToString(), taken.Token, before < wish.Alive ? [wish.Alive] : []);
        else
            History.Sides?.WasGranted(election, taken.Token);
        return answer;
    }

    /// <summary>Picks a random session, preferring those that hold leases.</summary>
    private Backend? Draw()
    {
        var all = _backends.Values.ToArray();
        var some = all.Where(b => Tables.SeatsOf(b.Pid).Count > 0 == _dice.Hits(0.7)).ToArray();
        some = some.Length == 0 ? all : some;
        return some.Length == 0 ? null : some[_dice.Next(some.Length)];
    }

    private void WakeAll(Predicate<Waiting> woken)
    {
        foreach (var waiting in _waiting.FindAll(woken))
        {
            _waiting.Remove(waiting);
            waiting.Backend.BreakOff = null;
            waiting.Answer.Give(true);
        }
    }

    /// <summary>
    /// Records that a session loses its locks before its idle timeout. This counts as a state loss only in the
    /// elections whose lease it holds.
    /// </summary>
    private void Break(Backend backend, string how)
    {
        foreach (var election in History.Elections.Where(e => Tables.HolderOf(e) == backend.Pid))
        {
            if (election == History.Election)
                History.StoreBrokeItsWord(how);
            else
                History.Sides?.Broke(election);
        }
    }

    private void Idle(Backend backend)
    {
        backend.IdleSince = Now;
        if (backend.IdleTimeout > 0)
            LookAfter(backend, Now + backend.IdleTimeout);
    }

    /// <summary>Schedules an idle check, unless an earlier one is pending. That check schedules the next one.</summary>
    private void LookAfter(Backend backend, long due)
    {
        if (due >= backend.WatchedAt)
            return;
        backend.WatchedAt = due;
        AtServerTime(due, () =>
        {
            if (backend.WatchedAt == due)
                EndIfSilent(backend);
        });
    }

    private void EndIfSilent(Backend backend)
    {
        backend.WatchedAt = long.MaxValue;
        if (!backend.IsOpen || backend.IdleTimeout == 0)
            return;
        var due = backend.IdleSince + backend.IdleTimeout;
        if (backend.BreakOff is not null)
            LookAfter(backend, Now + backend.IdleTimeout);
        else if (due <= Now)
            End(backend, tell: true);
        else
            LookAfter(backend, due);
    }

    private void End(Backend backend, bool tell)
    {
        if (!backend.IsOpen)
            return;
        backend.IsOpen = false;
        backend.BreakOff?.Invoke();
        _backends.Remove(backend.Pid);
        _waiting.RemoveAll(w => w.Backend == backend);
        if (tell)
            backend.Client.Owner.Tell(() => backend.Client.HearEnded(backend.Pid));
        // The lock that other sessions wait on is released first, and then the leases one at a time.
        WakeAll(w => w.Holder == backend.Holder);
        var at = Now;
        foreach (var election in Tables.SeatsOf(backend.Pid))
            AtServerTime(at += _dice.Next(5000), () => Tables.Unlock(backend.Pid, election));
    }

    private void Notify(string election, bool isFree)
    {
        foreach (var client in _clients)
        {
            // Notifications are lost together with the listening session, which a network fault may end.
            if (!client.Owner.Weather.IsFair && _dice.Hits(0.2))
                continue;
            if (client.Listens)
                client.Owner.Tell(() => client.Listening?.Hear(election, isFree));
        }
    }

    private sealed record Waiting(Backend Backend, long Holder, IAnswer<bool> Answer);
}
