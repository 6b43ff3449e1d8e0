using AspireElection.Timing;

namespace AspireElection.Stores.Postgres;

/// <summary>Somebody has begun to wait, or waits no more.</summary>
internal sealed record WaiterChange(Candidacy Who, bool Waits);

/// <summary>What other processes are still to be told: who waits here, and which seats have changed.</summary>
internal sealed class SeatOutbox(TimeProvider clock)
{
    /// <summary>Not at once: those who are told would take the processor from the new leader.</summary>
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

    /// <summary>There is no reason to wait any more.</summary>
    public void Hurry() => NextAt = NextAt == long.MaxValue ? NextAt : 0;

    /// <summary>It could not be told. Observers look by themselves; who waits is told later.</summary>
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
