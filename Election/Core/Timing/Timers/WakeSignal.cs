using System.Threading.Tasks.Sources;

namespace AspireElection.Timing;

/// <summary>
/// An auto-reset event that one loop at a time awaits until a timestamp. Waiting does not allocate, and all signals of
/// a clock share one timer (<see cref="Ticker"/>).
/// </summary>
/// <param name="clock">The clock of the timestamps.</param>
/// <param name="checkInterval">The maximum time between two reads of the clock during a wait.</param>
/// <param name="runsInline">
/// Whether <see cref="Set"/> runs the waiter's continuation inline, which saves a thread switch in a handover. Must be
/// false if a thread that must not be delayed, such as the deadline thread, sets the signal.
/// </param>
internal sealed class WakeSignal(TimeProvider clock, TimeSpan checkInterval, bool runsInline = false)
    : IValueTaskSource<bool>
{
    private readonly Ticker _ticker = Ticker.Of(clock, checkInterval);
    private ManualResetValueTaskSourceCore<bool> _waiting;
    private bool _isSet;

    /// <summary>
    /// How early a wait may end, in ticks of the clock, if there are many waits. Waits that are due at about the same
    /// time then end together, so that their store requests are batched and the processor wakes once.
    /// </summary>
    public long Slack { get; init; }

    /// <summary>Whether a wait is in progress that has not been ended.</summary>
    public bool IsAwaited
    {
        get
        {
            lock (_ticker.Gate)
                return HeapIndex >= 0;
        }
    }

    /// <summary>The timestamp at which the current wait is due. Set by the ticker.</summary>
    internal long Due { get; set; }

    /// <summary>
    /// The timestamp from which the wait may end early, in a batch with other waits. Set by the ticker.
    /// </summary>
    internal long Earliest { get; set; }

    /// <summary>This signal's index in the ticker's heap of waits, or -1 if it is not being awaited.</summary>
    internal int HeapIndex { get; set; } = -1;

    /// <summary>Ends the current wait. If there is none, the next wait returns immediately.</summary>
    public void Set()
    {
        lock (_ticker.Gate)
        {
            if (HeapIndex < 0)
            {
                _isSet = true;
                return;
            }

            _ticker.Remove(this);
        }

        Complete(true);
    }

    /// <summary>Sets the signal when the token is canceled, until the result is disposed.</summary>
    public CancellationTokenRegistration SetOn(CancellationToken token) =>
        token.UnsafeRegister(static signal => ((WakeSignal)signal!).Set(), this);

    /// <summary>Sets the signal when the task has completed.</summary>
    public void SetAfter(Task task) => _ = task.ContinueWith(
        static (_, signal) => ((WakeSignal)signal!).Set(),
        this,
        CancellationToken.None,
        TaskContinuationOptions.ExecuteSynchronously,
        TaskScheduler.Default);

    /// <summary>Waits until the timestamp or until <see cref="Set"/> is called.</summary>
    /// <returns>True if the signal was set, and false if the timestamp was reached.</returns>
    public ValueTask<bool> WaitUntilAsync(long timestamp)
    {
        lock (_ticker.Gate)
        {
            if (_isSet)
            {
                _isSet = false;
                return new ValueTask<bool>(true);
            }

            if (_ticker.HasPassed(timestamp))
                return new ValueTask<bool>(false);
            _waiting.Reset();
            _ticker.Add(this, timestamp);
            return new ValueTask<bool>(this, _waiting.Version);
        }
    }

    /// <summary>Completes the wait. Call it outside the ticker's lock: the continuation may run inline.</summary>
    internal void Complete(bool wasSet)
    {
        _waiting.RunContinuationsAsynchronously = !(wasSet && runsInline);
        _waiting.SetResult(wasSet);
    }

    bool IValueTaskSource<bool>.GetResult(short token) => _waiting.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<bool>.GetStatus(short token) => _waiting.GetStatus(token);

    void IValueTaskSource<bool>.OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _waiting.OnCompleted(continuation, state, token, flags);
}
