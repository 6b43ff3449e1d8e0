using AspireElection.Timing;

namespace AspireElection.Stores.Postgres;

/// <summary>Records that a candidate has started or stopped waiting.</summary>
internal sealed record WaiterChange(Candidacy Who, bool Waits);

/// <summary>
/// Buffers the updates for other processes: which candidates are waiting here, and which leases have changed.
/// </summary>
internal sealed class SeatOutbox(TimeProvider clock)
{
    /// <summary>
    /// Notifications are delayed, because their receivers would compete with the new leader for CPU time.
    /// </summary>
    private static readonly TimeSpan Delay = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan AfterFailure = TimeSpan.FromSeconds(1);

    private Dictionary<(string Election, CandidateId Id), WaiterChange> _waiters = [];
    private List<string> _seats = [];

    public long NextAt { get; private set; } = long.MaxValue;

    public bool IsOfWaiters => _waiters.Count > 0;

    public void Add(Candidacy who, bool waits)
    {
        _waiters[(who.Election, who.Id)] = new WaiterChange(who, waits);
        NextAt = Math.Min(NextAt, clock.After(Delay));
    }

    public void Add(string changedSeat)
    {
        _seats.Add(changedSeat);
        NextAt = Math.Min(NextAt, clock.After(Delay));
    }

    /// <summary>Makes any pending updates due immediately.</summary>
    public void Hurry() => NextAt = NextAt == long.MaxValue ? NextAt : 0;

    /// <summary>
    /// Handles a failed flush. Lease notifications are dropped because observers also poll, and waiter changes are
    /// retried later.
    /// </summary>
    public void Postpone() => (_seats, NextAt) = ([], IsOfWaiters ? clock.After(AfterFailure) : long.MaxValue);

    public void Clear() => (_waiters, _seats, NextAt) = ([], [], long.MaxValue);

    public async Task TellAsync(ISeatSession session)
    {
        try
        {
            await session.TellAsync([.. _waiters.Values], _seats);
            Clear();
        }
        catch (Exception exception) when (session.IsOpen && PostgresErrors.AreOfServer(exception))
        {
            Postpone();
        }
    }
}
