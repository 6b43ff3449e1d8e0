namespace AspireElection.Jobs;

/// <summary>One execution of the application's code, and the stop signals it has received.</summary>
internal sealed class ActiveCall(TermContext term, TimeSpan? timeLimit)
{
    private readonly long _startedAt = term.Clock.GetTimestamp();
    private ElapsedTime? _sinceStop;
    private ElapsedTime? _sinceCancel;
    private volatile bool _hasReturned;

    public TaskCompletionSource Ended { get; } = new();

    public StopSignals Signals => _hasReturned ? default : new(
        TimeLimit: term.Clock.GetElapsedTime(_startedAt) - timeLimit,
        DrainLimit: Volatile.Read(ref _sinceStop)?.Value - term.Election.Times.DrainLimit,
        Cancel: Volatile.Read(ref _sinceCancel)?.Value);

    /// <summary>Starts the drain limit, unless it has already started.</summary>
    public void OnStopping() => Interlocked.CompareExchange(ref _sinceStop, new(term), null);

    public void OnCanceled() => Interlocked.CompareExchange(ref _sinceCancel, new(term), null);

    /// <summary>Code that has returned does not hang, however long it takes to record its result.</summary>
    public void OnReturned() => _hasReturned = true;
}
