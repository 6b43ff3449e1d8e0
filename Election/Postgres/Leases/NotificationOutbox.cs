using AspireElection.Timing;

namespace AspireElection.Stores.Postgres;

/// <summary>Records that a candidate has started or stopped waiting.</summary>
internal sealed record WaiterChange(Candidacy Candidacy, bool IsWaiting);

/// <summary>
/// Buffers the updates for other processes: which candidates are waiting here, and which leases have changed.
/// </summary>
internal sealed class NotificationOutbox(TimeProvider clock)
{
    /// <summary>
    /// Notifications are delayed, because their receivers would compete with the new leader for CPU time.
    /// </summary>
    private static readonly TimeSpan Delay = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private Dictionary<(string Election, CandidateId Id), WaiterChange> _waiters = [];
    private List<string> _changedElections = [];

    public long NextDueAt { get; private set; } = long.MaxValue;

    public bool HasWaiterChanges => _waiters.Count > 0;

    public void Add(Candidacy candidacy, bool isWaiting)
    {
        _waiters[(candidacy.Election, candidacy.Id)] = new WaiterChange(candidacy, isWaiting);
        NextDueAt = Math.Min(NextDueAt, clock.After(Delay));
    }

    public void Add(string changedElection)
    {
        _changedElections.Add(changedElection);
        NextDueAt = Math.Min(NextDueAt, clock.After(Delay));
    }

    /// <summary>Makes any buffered waiter changes and lease notifications due immediately.</summary>
    public void MakeDueNow() => NextDueAt = NextDueAt == long.MaxValue ? NextDueAt : 0;

    /// <summary>
    /// Handles a failed flush. Lease notifications are dropped because observers also poll, and waiter changes are
    /// retried later.
    /// </summary>
    public void Postpone() =>
        (_changedElections, NextDueAt) = ([], HasWaiterChanges ? clock.After(RetryDelay) : long.MaxValue);

    public void Clear() => (_waiters, _changedElections, NextDueAt) = ([], [], long.MaxValue);

    public async Task FlushAsync(ILeaseSession session)
    {
        try
        {
            await session.PublishAsync([.. _waiters.Values], _changedElections);
            Clear();
        }
        catch (Exception exception) when (session.IsOpen && PostgresErrors.IsServerError(exception))
        {
            Postpone();
        }
    }
}
