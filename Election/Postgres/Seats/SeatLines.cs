using AspireElection.Timing;

namespace AspireElection.Stores.Postgres;

/// <summary>
/// The queues of all elections of a <see cref="SeatKeeper"/>. Only the keeper's loop uses this class. Each queue is in
/// one of three states: it holds its lease, it waits for a retry time, or it waits for a holder's session to end.
/// </summary>
internal sealed class SeatLines(HeldSeats held, SeatOutbox outbox, TimeProvider clock)
{
    /// <summary>
    /// Each watched holder costs a session. The leases of any further holders are polled once per retry period.
    /// </summary>
    private const int MostHolders = 8;

    private readonly Dictionary<string, SeatLine> _all = new(StringComparer.Ordinal);
    private readonly Dictionary<SeatLine, long> _due = [];
    private readonly BrokenWaits _broken = new(clock);

    public Dictionary<long, HashSet<SeatLine>> ByHolder { get; } = [];

    public int Count => _all.Count;

    public long NextAt => _due.Count == 0 ? long.MaxValue : _due.Values.Min();

    /// <summary>Returns the queues that are due for an attempt to acquire their lease.</summary>
    public List<SeatLine> Due(int most)
    {
        var now = clock.GetTimestamp();
        return [.. _due.Where(d => d.Value <= now).Take(most).Select(d => d.Key)];
    }

    public void Join(SeatWaiter waiter)
    {
        var who = waiter.Candidacy;
        _broken.Remind(who);
        if (!_all.TryGetValue(who.Election, out var line))
            _all.Add(who.Election, line = new SeatLine(who.Election, clock));
        // A new campaign by the same incarnation implies that it has abandoned its earlier term.
        if (line.Seat?.Term.Candidate == who.Id)
            _ = held.Release(line.Seat, isGivenBack: false);
        var ahead = line.Waiters.Count(w => Rank.Compare(w.Candidacy.Priority, w.Candidacy.Id, who.Priority, who.Id) <= 0);
        line.Waiters.Insert(ahead, waiter);
        outbox.Add(who, waits: true);
        if (ahead == 0)
            Plan(line, 0);
    }

    public void Leave(SeatWaiter waiter)
    {
        if (!_all.TryGetValue(waiter.Candidacy.Election, out var line) || !line.Waiters.Remove(waiter))
            return;
        outbox.Add(waiter.Candidacy, waits: false);
        if (line.Waiters.Count == 0 || line.Holder == 0)
            Plan(line, 0);
    }

    /// <summary>Fails the first candidate in the queue with the error that prevented the attempt.</summary>
    public void Fail(SeatLine line, Exception reason)
    {
        line.Waiters[0].TrySetException(reason);
        Leave(line.Waiters[0]);
    }

    public void Grant(SeatLine line, TakeAnswer.Taken taken, long anchor)
    {
        var waiter = line.Waiters[0];
        held.Add(line.Seat = new HeldSeat(line.First, taken.Token, anchor + line.First.LeaseDuration.ToTicksOf(clock)));
        var grant = new Grant(line.Seat.Term, anchor)
        {
            GivenBack = taken.GivenBack,
            SinceSessionEnded = taken.GivenBack == false && line.HolderEndedAt is { } ended ? clock.GetElapsedTime(ended) : default,
        };
        line.HolderEndedAt = null;
        if (!waiter.TrySetResult(grant))
            _ = held.Release(line.Seat, isGivenBack: true);
        Leave(waiter);
        outbox.Add(line.Election);
    }

    public void Refuse(SeatLine line, TakeAnswer answer)
    {
        Plan(line, line.NextTry(answer), (answer as TakeAnswer.Held)?.Holder ?? 0);
        if (answer is TakeAnswer.Held)
            line.HolderEndedAt = null;
        // There is no new term yet to signal the end of the old one, so observers would keep showing the old leader.
        if (answer is TakeAnswer.Outlast && line.First.WaitsForExpiry)
            outbox.Add(line.Election);
        // A session cannot publish anything while it is blocked in a wait, so the outbox is flushed first.
        if (line.Holder != 0)
            outbox.Hurry();
    }

    /// <summary>Records that this process no longer holds the lease.</summary>
    public void Free(HeldSeat seat)
    {
        _all[seat.Term.Election].Seat = null;
        TryNow(seat.Term.Election);
        outbox.Add(seat.Term.Election);
        seat.SetFree();
    }

    public void TryNow(string election)
    {
        if (!_all.TryGetValue(election, out var line))
            return;
        if (line.Holder != 0)
            line.HolderEndedAt = clock.GetTimestamp();
        line.BeginAnew();
        Plan(line, 0);
    }

    /// <summary>
    /// Schedules a retry after a session that the queue depends on was lost or could not be opened. The server may be
    /// down too.
    /// </summary>
    public void BrokeOff(SeatLine line)
    {
        line.Waiters.ForEach(w => _broken.BrokeOff(w.Candidacy));
        Plan(line, line.BackOff());
    }

    public void AllBrokeOff() => _all.Values.ToList().ForEach(BrokeOff);

    /// <summary>
    /// Registers all waiters again, because a registration is valid only for the lifetime of the session that wrote it.
    /// </summary>
    public void RegisterAnew()
    {
        foreach (var waiter in _all.Values.SelectMany(l => l.Waiters))
            outbox.Add(waiter.Candidacy, waits: true);
    }

    /// <summary>
    /// Makes the queue wait for the holder's session to end if possible, or else until the given time.
    /// </summary>
    private void Plan(SeatLine line, long at, long holder = 0)
    {
        _due.Remove(line);
        if (ByHolder.TryGetValue(line.Holder, out var others) && others.Remove(line) && others.Count == 0)
            ByHolder.Remove(line.Holder);
        line.Holder = 0;
        if (line.Seat is not null)
            return;
        if (line.Waiters.Count == 0)
            _all.Remove(line.Election);
        else if (holder != 0 && (ByHolder.ContainsKey(holder) || (ByHolder.Count < MostHolders && ByHolder.TryAdd(holder, []))))
            ByHolder[line.Holder = holder].Add(line);
        else
            _due[line] = at;
    }
}
