namespace AspireElection.Stores.Postgres;

/// <summary>
/// Waits inside the server for the end of each session that holds a lease that this process wants. It uses one session
/// per holder, however many leases that holder has. Only the loop of the <see cref="LeaseKeeper"/> uses this class.
/// </summary>
internal sealed class HolderWatches(LeaseKeeper keeper, LeaseQueues queues)
{
    /// <summary>
    /// The sessions that wait for a lease holder, by the key of the holder's advisory lock. A value is null while its
    /// session is being opened.
    /// </summary>
    private readonly Dictionary<long, ILeaseSession?> _sessions = [];

    private enum Outcome { Continue, HolderEnded, Failed }

    public bool IsEmpty => _sessions.Count == 0;

    /// <summary>
    /// Starts waiting for the current holders of the wanted leases, and aborts the waits for former holders.
    /// </summary>
    public void Reconcile()
    {
        // A queue that waits for a time instead of a holder depends on the notification of a release.
        if (queues.NextDueAt != long.MaxValue)
            keeper.Listen();
        foreach (var (_, obsolete) in _sessions.Where(s => !queues.ByHolder.ContainsKey(s.Key)))
            obsolete?.Abort();
        foreach (var holder in queues.ByHolder.Keys.Where(h => !_sessions.ContainsKey(h)))
            _ = StepAsync(holder, keeper.TryLendSession());
    }

    /// <summary>
    /// Opens a session if there is none, or else runs one statement that waits for the holder's lock.
    /// </summary>
    private async Task StepAsync(long holder, ILeaseSession? session)
    {
        _sessions[holder] = session;
        var outcome = Outcome.Continue;
        try
        {
            keeper.Listen();
            if (session is null)
                session = await keeper.OpenAsync();
            else if (await session.WaitAsync(holder, [.. queues.ByHolder[holder].Select(l => l.First)]))
                outcome = Outcome.HolderEnded;
        }
        catch (Exception)
        {
            // The error is not reported here. The waiting candidates retry, and receive the error if it persists.
            outcome = Outcome.Failed;
        }

        keeper.Post(() => OnStepCompleted(holder, session, outcome));
    }

    private void OnStepCompleted(long holder, ILeaseSession? session, Outcome outcome)
    {
        List<LeaseQueue> waiting = [.. queues.ByHolder.GetValueOrDefault(holder) ?? []];
        if (outcome == Outcome.Continue && waiting.Count > 0)
        {
            _ = StepAsync(holder, session);
            return;
        }

        _sessions.Remove(holder);
        waiting.ForEach(outcome == Outcome.Failed ? queues.OnSessionLost : queue => queues.RetryNow(queue.Election));
        if (session is not null && (outcome == Outcome.Failed || !keeper.TryAdoptSession(session)))
            _ = keeper.CloseAsync(session, TimeSpan.Zero);
    }
}
