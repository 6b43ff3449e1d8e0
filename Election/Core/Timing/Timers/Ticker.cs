using System.Runtime.CompilerServices;

namespace AspireElection.Timing;

/// <summary>
/// Serves all waits on one clock with a single timer. With a timer per wait, ten thousand idle elections would restart
/// forty thousand timers a second.
/// </summary>
/// <remarks>
/// The ticker reads the clock when the first wait is due, and at least once per the shortest check interval, because
/// its timer stops during a suspend and the clock does not. Waiters resume on their context or on the thread pool. The
/// end of a trust window does not depend on the ticker; see <see cref="DeadlineThread"/>.
/// </remarks>
internal sealed class Ticker
{
    private static readonly ConditionalWeakTable<TimeProvider, Ticker> Instances = [];

    /// <summary>
    /// With at least this many pending timed waits, a wait may end early in order to be batched with others.
    /// </summary>
    private const int BatchThreshold = 100;

    /// <summary>
    /// Limits how many waits end in one batch, because thousands of concurrent store requests would survive a garbage
    /// collection and double its cost.
    /// </summary>
    private const int MaxBatchSize = 128;

    private readonly TimeProvider _clock;
    private readonly WaitHeap _waits = new();
    private ITimer? _timer;
    private TimeSpan _checkInterval = TimeSpan.FromSeconds(1);
    private long _nextTickAt = long.MaxValue;

    private Ticker(TimeProvider clock)
    {
        _clock = clock;
        ClockJumps = new ClockJumpDetector(clock);
    }

    /// <summary>The lock that guards all pending waits on this clock.</summary>
    public Lock Gate { get; } = new();

    /// <summary>Detects jumps of the wall clock. It is checked on every tick.</summary>
    public ClockJumpDetector ClockJumps { get; }

    /// <summary>Returns the clock's ticker.</summary>
    public static Ticker Of(TimeProvider clock) => Instances.GetValue(clock, static c => new Ticker(c));

    /// <summary>Returns the clock's ticker, which from now on reads the clock at least at this interval.</summary>
    public static Ticker Of(TimeProvider clock, TimeSpan checkInterval)
    {
        var ticker = Of(clock);
        lock (ticker.Gate)
        {
            if (checkInterval < ticker._checkInterval)
                ticker._checkInterval = checkInterval;
        }

        return ticker;
    }

    /// <summary>Whether the clock has reached the timestamp.</summary>
    public bool HasPassed(long timestamp) => _clock.GetTimestamp() >= timestamp;

    /// <summary>Adds a wait. The caller holds <see cref="Gate"/>.</summary>
    public void Add(WakeSignal signal, long due)
    {
        signal.Due = due;
        // A short wait, such as a retry delay, keeps at least three quarters of its length.
        signal.Earliest = due - Math.Min(signal.Slack, (due - _clock.GetTimestamp()) / 4);
        _waits.Add(signal);
        if (due < _nextTickAt)
            ScheduleTick();
    }

    /// <summary>Removes a wait. The caller holds <see cref="Gate"/>.</summary>
    public void Remove(WakeSignal signal) => _waits.Remove(signal);

    private void Tick()
    {
        List<WakeSignal>? due = null;
        lock (Gate)
        {
            _nextTickAt = long.MaxValue;
            var (now, canBatch) = (_clock.GetTimestamp(), _waits.Count >= BatchThreshold);
            // A wait ends early only together with one that is due. Otherwise each periodic clock check would shorten
            // all renewal and heartbeat periods.
            while (_waits.First is { } first &&
                now >= (canBatch && due?.Count < MaxBatchSize ? first.Earliest : first.Due))
            {
                _waits.Remove(first);
                (due ??= []).Add(first);
            }

            if (_waits.First is not null)
                ScheduleTick();
        }

        if (due is null && !ClockJumps.HasJumped)
            return;
        if (_timer is ThreadTimer)
            ThreadPool.UnsafeQueueUserWorkItem(Complete, due, preferLocal: false);
        else
            Complete(due);
    }

    private void Complete(List<WakeSignal>? due)
    {
        foreach (var signal in due ?? [])
            signal.Complete(false);
        ClockJumps.Check();
    }

    private void ScheduleTick()
    {
        var left = _clock.Until(_waits.First!.Due);
        var sleep = (left < _checkInterval ? left : _checkInterval).ForTimer();
        _nextTickAt = _clock.After(sleep);
        _timer ??= _clock == BootClock.Instance
            ? new ThreadTimer(_clock, Tick)
            : _clock.CreateTimer(
                static ticker => ((Ticker)ticker!).Tick(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _timer.Change(sleep, Timeout.InfiniteTimeSpan);
        // A fake clock may have been advanced in the meantime, and its timers would not notice that.
        if (HasPassed(_waits.First.Due))
            _timer.Change(TimeSpan.Zero, Timeout.InfiniteTimeSpan);
    }
}
