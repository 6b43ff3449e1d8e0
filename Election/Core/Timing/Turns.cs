namespace AspireElection.Timing;

/// <summary>
/// A loop of which nothing but this exists while it waits: each turn is a call that answers until when to wait. An async loop
/// keeps its task and its place meanwhile, 150 to 200 bytes in each of ten thousand elections.
/// </summary>
/// <remarks>A turn begins when the one before it has ended: in the context in which that ran, or on the pool.</remarks>
internal abstract class Turns(TimeProvider clock, TimeSpan slice) : Sleeper(clock, slice), IThreadPoolWorkItem
{
    private static readonly SendOrPostCallback GoOn = static turns => ((IThreadPoolWorkItem)turns!).Execute();

    private SynchronizationContext? _context;
    private bool _wasSet;

    /// <summary>One turn; must not throw.</summary>
    /// <param name="woken">Whether it was woken rather than that its time has come.</param>
    /// <returns>Until when to wait for the next one; null after the last.</returns>
    protected abstract ValueTask<long?> TurnAsync(bool woken);

    /// <summary>Begins, here and now.</summary>
    protected void BeginTurns() => _ = Apart.Start(() => TurnAfterTurnAsync(false));

    internal sealed override void End(bool wasSet)
    {
        _wasSet = wasSet;
        // Elsewhere: who wakes has to go on itself.
        if (_context is { } context)
            context.Post(GoOn, this);
        else
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: true);
    }

    void IThreadPoolWorkItem.Execute() => _ = TurnAfterTurnAsync(_wasSet);

    private async Task TurnAfterTurnAsync(bool woken)
    {
        while (await TurnAsync(woken) is { } until)
        {
            // Before the wait begins: from then on the next turn may run at any moment, beside what is left of this one.
            _context = SynchronizationContext.Current;
            if (Sleep(until) is not { } wasSet)
                return;
            woken = wasSet;
        }
    }
}
