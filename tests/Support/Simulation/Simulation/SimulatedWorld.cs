using System.Runtime.CompilerServices;
using AspireElection.Timing;
using Microsoft.Extensions.Logging;

namespace AspireElection.Tests.Simulation;

/// <summary>
/// A deterministic scheduler with one thread and one clock. Continuations run in the order in which they became ready,
/// and time advances only when none is ready. A test of a ten-second lease therefore takes milliseconds and is
/// repeatable.
/// </summary>
internal sealed class SimulatedWorld : SynchronizationContext, ISimulatedContext
{
    private static readonly TimeSpan DefaultLimit = TimeSpan.FromMinutes(10);

    private readonly Queue<(SendOrPostCallback Callback, object? State)> _ready = new();
    private readonly List<Candidate> _candidates = [];
    private Action? _onPoolFull;
    private long _poolFullAt = long.MinValue;
    private int _thread;
    private bool _wasPostedToFromOutside;

    public SimulatedWorld() => Runtime = new(Clock, new InlineThreads(this), new Random(42));

    /// <summary>The world in which the caller runs, or null in real time.</summary>
    public static SimulatedWorld? Running => Current as SimulatedWorld;

    public SimulatedClock Clock { get; } = new();

    public ElectionRuntime Runtime { get; }

    public ElectionThreads Threads => Runtime.Threads;

    /// <summary>Whether the library is to see a starved thread pool. The pool itself keeps running.</summary>
    public bool IsPoolStarved { get; set; }

    /// <summary>Returns whether the library is to see a term's work executing on a pool thread.</summary>
    public Func<PoolUsage, bool> IsExecuting { get; set; } = static _ => false;

    /// <summary>Notifies the library of a full thread pool, as its deadline thread would.</summary>
    public void ReportFullPool()
    {
        _poolFullAt = Clock.Now;
        _onPoolFull?.Invoke();
    }

    /// <summary>Lets time pass with a starved thread pool, which stays starved afterwards.</summary>
    public async Task StarvePoolAsync(TimeSpan duration)
    {
        IsPoolStarved = true;
        var end = Clock.Now + duration.Ticks;
        while (Clock.Now < end)
        {
            await DelayAsync(PoolMonitor.BusyCheckInterval);
            ReportFullPool();
        }
    }

    public override void Post(SendOrPostCallback d, object? state)
    {
        lock (_ready)
        {
            _wasPostedToFromOutside |= Environment.CurrentManagedThreadId != _thread;
            _ready.Enqueue((d, state));
        }
    }

    /// <summary>Runs a test, which must complete within <paramref name="limit"/> of simulated time.</summary>
    public static void Run(Func<SimulatedWorld, Task> test, TimeSpan? limit = null) =>
        new SimulatedWorld().Run(test, limit ?? DefaultLimit, pool: null);

    /// <summary>Runs a test of generic hosts, including the work that they queue to the thread pool.</summary>
    public void RunHosts(Func<Task> test, TimeSpan? limit = null)
    {
        using var pool = new PrivatePoolQueue();
        Run(_ => test(), limit ?? DefaultLimit, pool);
        Assert.False(_wasPostedToFromOutside, "The test depends on another thread, so it is not repeatable.");
    }

    /// <summary>Waits in simulated time.</summary>
    public Task DelayAsync(TimeSpan duration) => Task.Delay(duration, Clock);

    /// <summary>Creates a candidate that is stopped when the test ends, even if faults are still active.</summary>
    public Candidate CreateCandidate(
        string election, IElectionStore store, ElectionOptions options, ILogger? log, Random random)
    {
        _candidates.Add(new Candidate(election, store, options, log, Runtime with { Random = random }));
        return _candidates[^1];
    }

    /// <summary>Waits in simulated time until the condition holds; fails after <paramref name="limit"/>.</summary>
    public async Task UntilAsync(Func<bool> condition, TimeSpan limit, string description, TimeSpan? step = null)
    {
        var end = Clock.Now + limit.Ticks;
        while (!condition())
        {
            Assert.True(Clock.Now < end, $"Timed out after {limit} waiting for: {description}");
            await Task.Delay(step ?? TimeSpan.FromMilliseconds(1), Clock);
        }
    }

    /// <summary>Returns a task that completes when the cancellation token is canceled.</summary>
    public static Task CancelledAsync(CancellationToken token)
    {
        var source = new TaskCompletionSource();
        token.Register(() => source.TrySetResult());
        return source.Task;
    }

    private void Run(Func<SimulatedWorld, Task> test, TimeSpan limit, PrivatePoolQueue? pool)
    {
        var before = Current;
        _thread = Environment.CurrentManagedThreadId;
        SetSynchronizationContext(this);
        try
        {
            var running = RunAndStopAsync(test);
            RunUntil(() => running.IsCompleted, limit, pool);
            Assert.True(running.IsCompleted, "The test did not complete within its simulated time limit.");
            running.GetAwaiter().GetResult();
        }
        finally
        {
            SetSynchronizationContext(before);
        }
    }

    private async Task RunAndStopAsync(Func<SimulatedWorld, Task> test)
    {
        await test(this);
        foreach (var candidate in _candidates.OrderBy(c => c.IsLeader))
            await candidate.StopAsync();
    }

    private void RunUntil(Func<bool> done, TimeSpan limit, PrivatePoolQueue? pool)
    {
        while (!done())
        {
            if (TryNext(out var next))
                next.Callback(next.State);
            else if (pool?.TryRunNext() != true && !Clock.FireNext(limit.Ticks))
                return;
        }
    }

    private bool TryNext(out (SendOrPostCallback Callback, object? State) next)
    {
        lock (_ready)
            return _ready.TryDequeue(out next);
    }

    /// <summary>
    /// Runs the work of the library's dedicated threads inline. Deadlines are timers that recheck the clock when they
    /// fire.
    /// </summary>
    private sealed class InlineThreads(SimulatedWorld world) : ElectionThreads
    {
        public override long PoolStarvedAt => world.IsPoolStarved ? world.Clock.Now : world._poolFullAt;

        public override bool IsPoolFull => world.IsPoolStarved;

        public override bool IsExecuting(PoolUsage work) => world.IsExecuting(work);

        public override IDisposable WatchPool(Action onFull)
        {
            world._onPoolFull += onFull;
            return new Undo(() => world._onPoolFull -= onFull);
        }

        public override void WatchDeadline(IDeadline deadline, TimeSpan checkInterval) => _ = WatchAsync(deadline);

        public override ConfiguredTaskAwaitable YieldAsync() => Task.CompletedTask.ConfigureAwait(true);

        public override void Cancel(CancellationTokenSource source) => world.Post(
            _ =>
            {
                try
                {
                    source.Cancel();
                }
                catch (ObjectDisposedException)
                {
                    // The cancellation token source was disposed, so it has no listeners to notify.
                }
            },
            null);

        public override Task Start(Func<Task> work) => work();

        private async Task WatchAsync(IDeadline deadline)
        {
            while (deadline.ExpiresAt is var until && until != long.MinValue)
            {
                if (world.Clock.Now >= until)
                {
                    deadline.Expire();
                    return;
                }

                await Task.Delay(TimeSpan.FromTicks(until - world.Clock.Now).ForTimer(), world.Clock);
            }
        }
    }
}
