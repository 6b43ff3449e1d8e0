namespace AspireElection.Stores.Postgres;

/// <summary>
/// Waits inside the server for the ends of those sessions that hold the seats which are wanted here: one session for each, whatever the number of
/// its seats. Only the keeper's loop uses this.
/// </summary>
internal sealed class HolderWatches(SeatKeeper keeper, SeatLines lines)
{
    /// <summary>By holder; null while the session is being opened.</summary>
    private readonly Dictionary<long, ISeatSession?> _sessions = [];

    private enum Outcome { GoesOn, HolderEnded, Broke }

    public bool IsEmpty => _sessions.Count == 0;

    /// <summary>Waits for those who hold the seats now, and no more for others.</summary>
    public void Arrange()
    {
        foreach (var (_, vain) in _sessions.Where(s => !lines.ByHolder.ContainsKey(s.Key)))
            vain?.Abort();
        foreach (var holder in lines.ByHolder.Keys.Where(h => !_sessions.ContainsKey(h)))
            _ = StepAsync(holder, keeper.Lend());
    }

    /// <summary>Opens the session, or waits once.</summary>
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
            // Whatever it was: who waits asks for itself, and is told then.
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
