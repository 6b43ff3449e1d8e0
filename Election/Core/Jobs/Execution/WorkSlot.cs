using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>
/// One job or service under one lease on this node, across terms. Work that ignores its cancellation token may outlive
/// its term, and must not run twice in this process.
/// </summary>
internal sealed class WorkSlot(WorkDefinition definition)
{
    private ActiveCall? _call;
    private int _isRequested;
    private int _isYielding;
    private long _firstTerm = -1;
    private int _hasLostRecord;
    private volatile bool _hasSentRecord;

    /// <summary>Raised with the number of a run and the resulting state, after that state is written.</summary>
    public event Action<int, JobState>? RunRecorded;

    public WorkDefinition Definition => definition;

    /// <summary>Whether the application's code is running, possibly past the end of its term.</summary>
    public bool IsBusy => Volatile.Read(ref _call) is not null;

    /// <summary>The stop signals that the running code has received.</summary>
    public StopSignals Signals => Volatile.Read(ref _call)?.Signals ?? default;

    /// <summary>The number of runs that have started.</summary>
    public int StartedRuns { get; private set; }

    /// <summary>The number of runs whose result has been written.</summary>
    public int RecordedRuns { get; private set; }

    /// <summary>The work of the latest term, or null before the first.</summary>
    public ActiveWork? Current { get; private set; }

    /// <summary>Whether the lease is to be handed over, so that no further run of a job may start.</summary>
    public bool IsYielding => Volatile.Read(ref _isYielding) == 1;

    /// <summary>Returns whether the value has changed. The full fence orders it with the start of a run.</summary>
    public bool SetYielding(bool value) => Interlocked.Exchange(ref _isYielding, value ? 1 : 0) != (value ? 1 : 0);

    public void BeginTerm(ActiveWork work) => (_isRequested, Current) = (0, work);

    /// <summary>Requests a run from within this process.</summary>
    public void RequestRun() => Volatile.Write(ref _isRequested, 1);

    public bool TakeRunRequest() => Interlocked.Exchange(ref _isRequested, 0) == 1;

    public void NotifyRunRecorded(int number, WorkJournal journal)
    {
        RecordedRuns++;
        RunRecorded?.Invoke(number, journal.State);
    }

    /// <summary>Notes that the running code has the drain limit to stop, although its term continues.</summary>
    public void OnStopping() => Volatile.Read(ref _call)?.OnStopping();

    /// <summary>Notes that an operator has canceled the running code.</summary>
    public void OnCanceled() => Volatile.Read(ref _call)?.OnCanceled();

    /// <inheritdoc cref="ActiveCall.OnReturned"/>
    public void OnReturned() => Volatile.Read(ref _call)?.OnReturned();

    /// <summary>Returns <see cref="Current"/> if it belongs to a term, and otherwise null.</summary>
    public ActiveWork? FindWorkOf(Leadership? leadership) =>
        Current is { } work && work.Term.Leadership == leadership ? work : null;

    /// <summary>Notes the <see cref="SavedPlan.FirstTerm"/> of the stored record. A later one shows a loss.</summary>
    public void ObserveRecord(long firstTerm)
    {
        var known = Volatile.Read(ref _firstTerm);
        if (firstTerm > known && Interlocked.CompareExchange(ref _firstTerm, firstTerm, known) == known && known >= 0)
            Volatile.Write(ref _hasLostRecord, 1);
    }

    /// <summary>Notes a write of the record, with its first term if the store has acknowledged that write.</summary>
    public void OnRecorded(long? firstTerm)
    {
        _hasSentRecord = true;
        if (firstTerm is { } acknowledged)
            ObserveRecord(acknowledged);
    }

    /// <summary>Whether this node has read or sent a record, so that the job is not new.</summary>
    public bool HasSeenRecord => _hasSentRecord || Volatile.Read(ref _firstTerm) >= 0;

    public bool TakeRecordLoss() => Interlocked.Exchange(ref _hasLostRecord, 0) == 1;

    /// <summary>Completes when no run is active, or when the term's work must stop.</summary>
    public Task WhenIdleAsync(TermContext term) => (Volatile.Read(ref _call)?.Ended.Task ?? Task.CompletedTask)
        .CompletesWithinAsync(Timeout.InfiniteTimeSpan, term.Election.Clock, term.Stopping);

    /// <summary>Blocks other runs until the result is disposed. Returns null if the term ends first.</summary>
    public async Task<IDisposable?> EnterAsync(TermContext term, TimeSpan? timeLimit = null)
    {
        while (!term.Stopping.IsCancellationRequested)
        {
            var call = new ActiveCall(term, timeLimit);
            if (Interlocked.CompareExchange(ref _call, call, null) is null)
            {
                StartedRuns++;
                var whenStopping = term.Stopping.UnsafeRegister(_ => call.OnStopping(), null);
                return new Undo(() => Exit(whenStopping));
            }

            await WhenIdleAsync(term);
        }

        return null;
    }

    private void Exit(CancellationTokenRegistration whenStopping)
    {
        whenStopping.Unregister();
        Interlocked.Exchange(ref _call, null)!.Ended.SetResult();
    }
}
