namespace AspireElection.Stores.Postgres;

/// <summary>
/// Waits inside the server for the end of each session that holds a lease that this process wants. It uses one session
/// per holder, however many leases that holder has. Only the loop of the <see cref="SeatKeeper"/> uses this class.
/// </summary>
internal sealed class HolderWatches(SeatKeeper keeper, SeatLines lines)
{
    /// <summary>The waiting sessions by holder key. A value is null while its session is being opened.</summary>
    private readonly Dictionary<long, ISeatSession?> _sessions = [];

    private enum Outcome { GoesOn, HolderEnded, Broke }

    public bool IsEmpty => _sessions.Count == 0;

    /// <summary>Starts waiting for the current holders, and aborts the waits for all others.</summary>
    public void Arrange()
    {
        foreach (var (_, vain) in _sessions.Where(s => !lines.ByHolder.ContainsKey(s.Key)))
            vain?.Abort();
        foreach (var holder in lines.ByHolder.Keys.Where(h => !_sessions.ContainsKey(h)))
            _ = StepAsync(holder, keeper.Lend());
    }

    /// <summary>Opens the session if there is none, or else runs one wait statement.</summary>
    private async Task StepAsync(long holder, ISeatSession? session)
    {
        _sessions[holder] = session;
        var outcome = Outcome.GoesOn;
        try
        {
            keeper.Listen();
            if (session is null)
                session = await keeper.OpenAsync();
            else if (await session.WaitAsync(holder, [.. lines.ByHolder[holder].Select(l => l.First)]))
                outcome = Outcome.HolderEnded;
        }
        catch (Exception)
        {
            // The error is not reported here. The waiting candidates retry, and receive the error if it persists.
            outcome = Outcome.Broke;
        }

        keeper.Post(() => GoOn(holder, session, outcome));
    }

    private void GoOn(long holder, ISeatSession? session, Outcome outcome)
    {
        List<SeatLine> waiting = [.. lines.ByHolder.GetValueOrDefault(holder) ?? []];
        if (outcome == Outcome.GoesOn && waiting.Count > 0)
        {
            _ = StepAsync(holder, session);
            return;
        }

        _sessions.Remove(holder);
        waiting.ForEach(outcome == Outcome.Broke ? lines.BrokeOff : line => lines.TryNow(line.Election));
        if (session is not null && (outcome == Outcome.Broke || !keeper.Adopt(session)))
            _ = keeper.CloseAsync(session, TimeSpan.Zero);
    }
}
