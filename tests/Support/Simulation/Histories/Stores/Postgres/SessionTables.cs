using AspireElection.Stores.Postgres;

namespace AspireElection.Tests.Histories;

/// <summary>The database row that describes an election's last term. It survives server restarts.</summary>
internal sealed record TermRow(
    long Token,
    CandidateId Id,
    string? Address,
    TimeSpan LeaseDuration,
    int Backend,
    long Holder,
    int Epoch,
    int CrashMarker,
    DateTimeOffset Since,
    bool OnReleased = false)
{
    /// <summary>Whether the term's leader is known to have stopped, although it did not release the lease.</summary>
    public bool IsVacated => Backend == 0;
}

/// <summary>
/// The locks and tables of the simulated PostgreSQL server, with a model of <see cref="AcquireStatement"/>.
/// </summary>
internal sealed class SessionTables(History history, Func<int, bool> isOpen, Func<long, bool> isHolder)
{
    /// <summary>Asynchronous commits are durable after at most three times the WAL writer delay.</summary>
    private static readonly long s_maxFlushDelay = TimeSpan.FromMilliseconds(600).Ticks;

    private readonly Dictionary<string, int> _leaseHolders = [];
    private readonly Dictionary<(string Election, CandidateId Id), (int Priority, int Backend)> _waiters = [];
    private readonly Dictionary<string, TermRow> _rows = [];
    private readonly Dictionary<long, long> _renewals = [];
    private readonly Dictionary<string, MemberRows> _members = [];
    private readonly Dictionary<string, Ledger> _ledgers = [];

    /// <summary>
    /// The previous term row for each asynchronous commit that may not be flushed to disk yet, oldest first.
    /// </summary>
    private readonly List<(long At, string Election, TermRow? Before)> _unflushed = [];

    /// <summary>
    /// A marker that survives a clean server restart and changes after a crash, with its creation time expressed as a
    /// fencing token.
    /// </summary>
    private (int Number, long CreatedAt) _crashMarker;

    /// <summary>The election whose row is locked by another client, if any.</summary>
    public string? LockedRow { get; set; }

    public MemberRows MembersOf(string election) =>
        _members.TryGetValue(election, out var rows) ? rows : _members[election] = new MemberRows();

    public Ledger LedgerOf(string election) =>
        _ledgers.TryGetValue(election, out var ledger) ? ledger : _ledgers[election] = new Ledger(history);

    public TermRow? RowOf(string election) => _rows.GetValueOrDefault(election);

    /// <summary>Returns the PID of the backend that holds the lease, or 0 if the lease is free.</summary>
    public int HolderOf(string election) => _leaseHolders.GetValueOrDefault(election);

    public List<string> LeasesOf(int pid) => [.. _leaseHolders.Where(s => s.Value == pid).Select(s => s.Key)];

    /// <summary>Returns the recorded time of the last renewal of the row's session, or null.</summary>
    public long? RenewalOf(TermRow row) => _renewals.TryGetValue(row.Holder, out var time) ? time : null;

    public void RecordRenewal(long holder, long time) => _renewals[holder] = time;

    public void DeleteRenewal(long holder) => _renewals.Remove(holder);

    public AcquireResult Acquire(
        Backend backend,
        AcquireRequest request,
        (int Epoch, long Age, long TrustedTime) server,
        long now,
        long microseconds,
        DateTimeOffset time)
    {
        if (_crashMarker.CreatedAt == 0)
            _crashMarker.CreatedAt = microseconds;
        var (candidacy, last, holder) =
            (request.Candidacy, RowOf(request.Candidacy.Election), HolderOf(request.Candidacy.Election));
        var isLocked = holder != 0 && holder != backend.Pid;
        if (isLocked && last is { OnReleased: false } && isHolder(last.Holder))
            return new AcquireResult.Held(last.Holder);
        if (last is not null && FindUnexpired(last, request, server) is { } unexpired)
            return unexpired;

        if ((last?.Token ?? 0) < request.OldestTrustedTerm ||
            (request.OldestTrustedTerm > 0 && request.OldestTrustedTerm < _crashMarker.CreatedAt))
            return new AcquireResult.TermLost();
        if (_waiters.Count(w =>
            w.Key.Election == candidacy.Election && w.Value.Backend != backend.Pid && isOpen(w.Value.Backend) &&
                Rank.Compare(w.Value.Priority, w.Key.Id, candidacy.Priority, candidacy.Id) < 0) is var better &&
                better > (request.LastTerm == (last?.Token ?? 0) ? request.ElapsedSlots : 0))
        {
            return new AcquireResult.Outranked(better, last?.Token ?? 0);
        }

        if (isLocked || (last is not null && candidacy.Election == LockedRow))
            return new AcquireResult.Busy();
        _leaseHolders[candidacy.Election] = backend.Pid;
        var token = FencingToken.Next(last?.Token ?? 0, candidacy.HighestToken, microseconds);
        // The commit may be asynchronous only if losing it in a crash is safe: the previous term's row must cover the
        // new lease duration, and the fencing token must not be issued again.
        var durable = last is null || last.LeaseDuration < candidacy.LeaseDuration ||
            token == Math.Max(last.Token, candidacy.HighestToken) + 1;
        Write(
            candidacy.Election,
            new TermRow(
                token, candidacy.Id, candidacy.Address, candidacy.LeaseDuration, backend.Pid, backend.Holder,
                server.Epoch, _crashMarker.Number, time),
            durable,
            now);
        return new AcquireResult.Acquired(token, last?.OnReleased);
    }

    /// <summary>
    /// Acquires the election's advisory lock without starting a term, as an aborted acquire statement does.
    /// </summary>
    public void LockOnly(int pid, string election) => _leaseHolders.TryAdd(election, pid);

    /// <summary>
    /// Marks the term as released. Returns false if another term has replaced it or its row is locked.
    /// </summary>
    public bool TryMarkReleased(Term term, long now)
    {
        if (term.Election == LockedRow || RowOf(term.Election) is not { } row || row.Token != term.Token ||
            row.Id != term.Candidate)
            return false;
        Write(term.Election, row with { OnReleased = true }, durable: false, now);
        return true;
    }

    /// <summary>Vacates the term. Returns false if it was released or replaced, or its row is locked.</summary>
    public bool TryVacate(Term term, long now, bool dropsHolder = false)
    {
        if (term.Election == LockedRow || RowOf(term.Election) is not { OnReleased: false } row ||
            row.Token != term.Token || row.Id != term.Candidate)
            return false;
        Write(term.Election, row with { Backend = 0, Holder = dropsHolder ? 0 : row.Holder }, durable: false, now);
        return true;
    }

    public void Unlock(int pid, string election)
    {
        if (HolderOf(election) == pid)
            _leaseHolders.Remove(election);
    }

    public void Register(IEnumerable<WaiterChange> changes, int backend)
    {
        foreach (var (waiter, waits) in changes)
        {
            if (waits)
                _waiters[(waiter.Election, waiter.Id)] = (waiter.Priority, backend);
            else
                _waiters.Remove((waiter.Election, waiter.Id));
        }
    }

    /// <summary>
    /// Applies a server stop. All locks are dropped, and a crash also rolls back every asynchronous commit that may not
    /// have been flushed (the worst case).
    /// </summary>
    public void Stop(bool crashes, bool losesData, long now)
    {
        _leaseHolders.Clear();
        _waiters.Clear();
        LockedRow = null;
        if (crashes)
        {
            _crashMarker = (_crashMarker.Number + 1, 0);
            foreach (var (at, election, before) in Enumerable.Reverse(_unflushed)
                .Where(w => w.At > now - s_maxFlushDelay))
            {
                if (before is null)
                    _rows.Remove(election);
                else
                    _rows[election] = before;
            }
        }

        _unflushed.Clear();
        if (!losesData)
            return;
        _crashMarker = (_crashMarker.Number + 1, 0);
        _rows.Clear();
        _renewals.Clear();
        _members.Clear();
        _ledgers.Clear();
    }

    private AcquireResult.Unexpired? FindUnexpired(
        TermRow last, AcquireRequest request, (int Epoch, long Age, long TrustedTime) server)
    {
        var term = $"{last.Token} {server.Epoch}";
        if (term == request.ExpiredTerm)
            return null;

        var (candidacy, lease) = (request.Candidacy, last.LeaseDuration.Ticks);
        var mayBeTrusted = !last.OnReleased && !last.IsVacated && last.Id.Incarnation != candidacy.Id.Incarnation;
        var isOtherServer = last.Epoch != server.Epoch;
        if (isOtherServer && lease > server.Age && (mayBeTrusted || last.CrashMarker != _crashMarker.Number))
            return new(term, RoundUp(lease - server.Age), RoundUp(lease - server.Age));

        var silence = (server.TrustedTime - RenewalOf(last)) * TimeSpan.TicksPerMicrosecond;
        var left = Math.Min(lease, (isOtherServer ? 2 * lease : lease) - silence ?? lease);
        return mayBeTrusted && !candidacy.FailoverOnDisconnect && left > 0
            ? new(term, last.LeaseDuration, RoundUp(left))
            : null;

        static TimeSpan RoundUp(long ticks) => TimeSpan.FromMilliseconds(Math.Ceiling(ticks / 1e4));
    }

    private void Write(string election, TermRow row, bool durable, long now)
    {
        // The WAL is sequential, so a synchronous commit also flushes all earlier commits.
        if (durable)
            _unflushed.Clear();
        else
            _unflushed.Add((now, election, RowOf(election)));
        _rows[election] = row;
    }
}
