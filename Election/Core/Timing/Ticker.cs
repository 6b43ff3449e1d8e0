using System.Runtime.CompilerServices;

namespace AspireElection.Timing;

/// <summary>
/// Serves all waits on one clock with a single timer. With a timer per wait, ten thousand idle elections would restart
/// forty thousand timers a second.
/// </summary>
/// <remarks>
/// It reads the clock when the first wait is due, and at least once per the shortest check interval, because the timer
/// stops during a suspend and the clock does not. Waiters resume on their context or on the thread pool. The end of a
/// trust window does not depend on it; see <see cref="DeadlineThread"/>.
/// </remarks>
internal sealed class Ticker
{
    private static readonly ConditionalWeakTable<TimeProvider, Ticker> OfClocks = [];

    /// <summary>From this many waits on, they may end early in order to be batched.</summary>
    private const int Many = 100;

    /// <summary>Thousands of concurrent requests would survive a garbage collection and double its cost.</summary>
    private const int MostTogether = 128;

    private readonly TimeProvider _clock;
    private readonly SleeperHeap _line = new();
    private ITimer? _timer;
    private TimeSpan _slice = TimeSpan.FromSeconds(1);
    private long _looksAt = long.MaxValue;

    private Ticker(TimeProvider clock)
    {
        _clock = clock;
        Clocks = new ClockWatch(clock);
    }

    /// <summary>Guards all waits of the clock.</summary>
    public Lock Gate { get; } = new();

    /// <summary>Detects jumps of the wall clock. It is checked on every tick.</summary>
    public ClockWatch Clocks { get; }

    /// <summary>Returns the clock's ticker.</summary>
    public static Ticker Of(TimeProvider clock) => OfClocks.GetValue(clock, static c => new Ticker(c));

    /// <summary>Returns the clock's ticker, which from now on reads the clock at least at this interval.</summary>
    public static Ticker Of(TimeProvider clock, TimeSpan slice)
    {
        var ticker = Of(clock);
        lock (ticker.Gate)
        {
            if (slice < ticker._slice)
                ticker._slice = slice;
        }

        return ticker;
    }

    /// <summary>Whether the clock has reached the timestamp.</summary>
    public bool HasCome(long timestamp) => _clock.GetTimestamp() >= timestamp;

    /// <summary>Adds a wait. The caller holds <see cref="Gate"/>.</summary>
    public void Begin(Wake sleeper, long due)
    {
        sleeper.Due = due;
        // A short wait, such as a retry delay, keeps at least three quarters of its length.
        sleeper.Earliest = due - Math.Min(sleeper.Slack, (due - _clock.GetTimestamp()) / 4);
        _line.Add(sleeper);
        if (due < _looksAt)
            LookAtFirst();
    }

    /// <summary>Removes a wait. The caller holds <see cref="Gate"/>.</summary>
    public void Leave(Wake sleeper) => _line.Remove(sleeper);

    private void Look()
    {
        List<Wake>? over = null;
        lock (Gate)
        {
            _looksAt = long.MaxValue;
            var (now, areMany) = (_clock.GetTimestamp(), _line.Count >= Many);
            // A wait ends early only together with one that is due. Otherwise each periodic tick would shorten all
            // periods.
            while (_line.First is { } first && now >= (areMany && over?.Count < MostTogether ? first.Earliest : first.Due))
            {
                _line.Remove(first);
                (over ??= []).Add(first);
            }

            if (_line.First is not null)
                LookAtFirst();
        }

        if (over is null && !Clocks.HaveParted)
            return;
        if (_timer is ThreadTimer)
            ThreadPool.UnsafeQueueUserWorkItem(Tell, over, preferLocal: false);
        else
            Tell(over);
    }

    private void Tell(List<Wake>? over)
    {
        foreach (var sleeper in over ?? [])
            sleeper.End(false);
        Clocks.Look();
    }

    private void LookAtFirst()
    {
        var left = _clock.Until(_line.First!.Due);
        var sleep = (left < _slice ? left : _slice).ForTimer();
        _looksAt = _clock.After(sleep);
        _timer ??= _clock == BootClock.Instance
            ? new ThreadTimer(_clock, Look)
            : _clock.CreateTimer(static ticker => ((Ticker)ticker!).Look(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _timer.Change(sleep, Timeout.InfiniteTimeSpan);
        // A fake clock may have been advanced in the meantime, and its timers would not notice that.
        if (HasCome(_line.First.Due))
            _timer.Change(TimeSpan.Zero, Timeout.InfiniteTimeSpan);
    }
}
