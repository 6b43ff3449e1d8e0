using System.Runtime.CompilerServices;

namespace AspireElection.Timing;

/// <summary>
/// All waits of one clock, on one timer. A timer for each, set anew after each slice, would be forty thousand a second
/// for ten thousand elections at rest.
/// </summary>
/// <remarks>
/// It looks at the clock when the first wait is over, and at least as often as the shortest slice of anybody says: the
/// timer below stands still in a suspend, the clock does not. Such a look wakes one thread and nobody else. Who waits goes on
/// in its own context, or on the pool; the end of trust does not depend on it (<see cref="DeadlineThread"/>).
/// </remarks>
internal sealed class Ticker
{
    private static readonly ConditionalWeakTable<TimeProvider, Ticker> OfClocks = [];

    /// <summary>From so many waits on they need not be exact.</summary>
    private const int Many = 100;

    /// <summary>Thousands of requests at once would outlive a garbage collection, and double its cost.</summary>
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

    /// <summary>Who wants to know when the wall clock is stepped: looked at with each look at the clock.</summary>
    public ClockWatch Clocks { get; }

    /// <summary>The one of a clock.</summary>
    public static Ticker Of(TimeProvider clock) => OfClocks.GetValue(clock, static c => new Ticker(c));

    /// <summary>The same, which from now on looks at the clock at least once in a slice.</summary>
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

    /// <summary>Somebody begins to wait; under the gate.</summary>
    public void Begin(Wake sleeper, long due)
    {
        sleeper.Due = due;
        // A short wait, as the pause after a failure, keeps most of its length.
        sleeper.Earliest = due - Math.Min(sleeper.Slack, (due - _clock.GetTimestamp()) / 4);
        _line.Add(sleeper);
        if (due < _looksAt)
            LookAtFirst();
    }

    /// <summary>Somebody waits no more; under the gate.</summary>
    public void Leave(Wake sleeper) => _line.Remove(sleeper);

    private void Look()
    {
        List<Wake>? over = null;
        lock (Gate)
        {
            _looksAt = long.MaxValue;
            var (now, areMany) = (_clock.GetTimestamp(), _line.Count >= Many);
            // Early only beside one whose time has come: a mere look at the clock must not shorten everybody's period.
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
        // A clock that a test sets may have been moved on meanwhile, and its timers look at that no more.
        if (HasCome(_line.First.Due))
            _timer.Change(TimeSpan.Zero, Timeout.InfiniteTimeSpan);
    }
}
