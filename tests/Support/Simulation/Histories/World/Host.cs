using AspireElection.Timing;

namespace AspireElection.Tests.Histories;

/// <summary>
/// One simulated process, with its clocks and its run queue. It runs nothing while it is paused or suspended, or after
/// it has crashed.
/// </summary>
internal sealed class Host : SynchronizationContext, ISimulatedContext
{
    private const int MaxTimerJitter = 10_000;

    private readonly History _history;
    private readonly SeededRandom _random;
    private readonly List<WorkItem> _ready = [];
    private readonly List<ScheduledEvent> _deferred = [];
    private readonly bool _shuffled;
    private int _head;
    private long _pausedUntil;
    private long _suspendedAt = -1;
    private long _suspendedFor;

    public Host(History history, int node, NodePlan plan, Plan all, SeededRandom random)
    {
        _history = history;
        _random = random;
        _shuffled = all.Shuffled;
        Node = node;
        Clock = new NodeClock(history.Time, this, plan, all);
        Threads = new NodeThreads(this);
    }

    public int Node { get; }

    public NodeClock Clock { get; }

    public NodeThreads Threads { get; }

    public bool IsAlive { get; private set; } = true;

    public bool IsPaused => _history.Time.Now < _pausedUntil;

    public bool IsRunning => IsAlive && !IsPaused;

    /// <summary>When the process last resumed from a pause, in true time.</summary>
    public long RunningSince { get; private set; }

    /// <summary>When PostgreSQL last ended one of the process's sessions before its idle timeout.</summary>
    public long LostLocksAt { get; set; } = long.MinValue;

    public bool HasReadyWork => IsRunning && _head < _ready.Count;

    /// <summary>The total true time for which the simulated machine has been suspended.</summary>
    public long SuspendedFor => _suspendedAt < 0 ? _suspendedFor : _suspendedFor + _history.Time.Now - _suspendedAt;

    public override void Post(SendOrPostCallback d, object? state)
    {
        if (Environment.CurrentManagedThreadId != _history.ThreadId)
            _history.FailOnThreadEscape(Environment.StackTrace);
        else if (IsAlive)
            _ready.Add(new WorkItem(d, state));
    }

    public override void Send(SendOrPostCallback d, object? state) =>
        throw new NotSupportedException("Blocking calls are not allowed in the simulation.");

    public override SynchronizationContext CreateCopy() => this;

    /// <summary>Runs one callback from the simulated process's run queue.</summary>
    public void RunNext()
    {
        if (_shuffled && _ready.Count - _head > 1)
        {
            var other = _head + _random.Next(_ready.Count - _head);
            (_ready[_head], _ready[other]) = (_ready[other], _ready[_head]);
        }

        var next = _ready[_head];
        _ready[_head++] = default;
        if (_head == _ready.Count)
        {
            _ready.Clear();
            _head = 0;
        }

        SetSynchronizationContext(this);
        next.Callback(next.State);
    }

    public void Run(TimerCallback callback, object? state)
    {
        SetSynchronizationContext(this);
        callback(state);
    }

    public void Run(Action action)
    {
        SetSynchronizationContext(this);
        action();
    }

    /// <summary>
    /// Defers an event until the host resumes, or drops it if the host has crashed. Returns false if the host is
    /// running.
    /// </summary>
    public bool Defer(ScheduledEvent scheduledEvent)
    {
        if (IsRunning)
            return false;
        if (IsAlive)
            _deferred.Add(scheduledEvent);
        return true;
    }

    /// <summary>
    /// Pauses the process, as garbage collection or SIGSTOP would. Its clocks and timers keep running.
    /// </summary>
    public void Pause(long ticks) => StopUntil(_history.Time.Now + ticks);

    /// <summary>Suspends the machine. Its timers stop, but its boot clock keeps running.</summary>
    public void Suspend(long ticks)
    {
        if (_suspendedAt < 0)
            _suspendedAt = _history.Time.Now;
        StopUntil(_history.Time.Now + ticks);
    }

    public void Crash()
    {
        IsAlive = false;
        _ready.Clear();
        _head = 0;
        _deferred.Clear();
    }

    public long NextTimerDelay() => 300 + _random.Next(MaxTimerJitter);

    private void StopUntil(long end)
    {
        _pausedUntil = Math.Max(_pausedUntil, end);
        _history.Time.At(_pausedUntil, Resume);
    }

    private void Resume()
    {
        if (!IsRunning || RunningSince == _history.Time.Now)
            return;
        RunningSince = _history.Time.Now;
        if (_suspendedAt >= 0)
        {
            _suspendedFor += _history.Time.Now - _suspendedAt;
            _suspendedAt = -1;
        }

        var late = _deferred.ToArray();
        _deferred.Clear();
        foreach (var scheduledEvent in late)
            _history.Time.At(_history.Time.Now, scheduledEvent);
    }

    private readonly record struct WorkItem(SendOrPostCallback Callback, object? State);
}
