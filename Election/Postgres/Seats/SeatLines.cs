using AspireElection.Timing;

namespace AspireElection.Stores.Postgres;

/// <summary>
/// The lines of all elections of a <see cref="SeatKeeper"/>, whose loop alone uses this. Each line has its seat, or waits for an instant, or waits
/// for the end of a holder.
/// </summary>
internal sealed class SeatLines(HeldSeats held, SeatOutbox outbox, TimeProvider clock)
{
    /// <summary>Each holder that is waited for costs a session; the seats of further ones are tried every retry period.</summary>
    private const int MostHolders = 8;

    private readonly Dictionary<string, SeatLine> _all = new(StringComparer.Ordinal);
    private readonly Dictionary<SeatLine, long> _due = [];
    private readonly BrokenWaits _broken = new(clock);

    public Dictionary<long, HashSet<SeatLine>> ByHolder { get; } = [];

    public int Count => _all.Count;

    public long NextAt => _due.Count == 0 ? long.MaxValue : _due.Values.Min();

    /// <summary>Those whose seats are to be tried now.</summary>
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
        // A new campaign of the same incarnation has given its earlier term up.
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

    /// <summary>The first in line is told why the seat could not be tried.</summary>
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
        // No new term announces the end of the old one yet, and observers would go on showing its leader.
        if (answer is TakeAnswer.Outlast && line.First.WaitsForExpiry)
            outbox.Add(line.Election);
        // A session that waits can tell nothing.
        if (line.Holder != 0)
            outbox.Hurry();
    }

    /// <summary>This process holds the seat no more.</summary>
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

    /// <summary>A session that it depends on is gone or could not be opened; the server may be gone, too.</summary>
    public void BrokeOff(SeatLine line)
    {
        line.Waiters.ForEach(w => _broken.BrokeOff(w.Candidacy));
        Plan(line, line.BackOff());
    }

    public void AllBrokeOff() => _all.Values.ToList().ForEach(BrokeOff);

    /// <summary>The register knows who waits only while the session lives that told it.</summary>
    public void RegisterAnew()
    {
        foreach (var waiter in _all.Values.SelectMany(l => l.Waiters))
            outbox.Add(waiter.Candidacy, waits: true);
    }

    /// <summary>Has the line wait for the holder's end where that can be, else for the instant.</summary>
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
