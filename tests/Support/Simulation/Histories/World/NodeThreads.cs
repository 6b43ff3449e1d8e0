using System.Runtime.CompilerServices;
using AspireElection.Timing;

namespace AspireElection.Tests.Histories;

/// <summary>
/// Runs the library's dedicated threads on the simulation thread. Each piece of their work is an item in the simulated
/// host's run queue.
/// </summary>
internal sealed class NodeThreads(Host host) : ElectionThreads
{
    private readonly Queue<CancellationTokenSource> _cancelling = new();
    private readonly List<IDeadline> _deadlines = [];
    private Action? _onPoolFull;

    /// <summary>Returns whether the node's work fills its thread pool.</summary>
    public Func<bool> IsBusy { get; set; } = static () => false;

    public override bool IsPoolFull => IsBusy();

    public override bool IsExecuting(PoolUsage work) => IsBusy();

    public override IDisposable WatchPool(Action onFull)
    {
        _onPoolFull += onFull;
        return new Undo(() => _onPoolFull -= onFull);
    }

    /// <summary>
    /// Waits for the deadline in short intervals, as the real watcher thread does, because timers do not advance during
    /// a machine suspend.
    /// </summary>
    public override void WatchDeadline(IDeadline deadline, TimeSpan checkInterval)
    {
        _deadlines.RemoveAll(watched => watched.ExpiresAt == long.MinValue);
        _deadlines.Add(deadline);
        ITimer? timer = null;
        timer = host.Clock.CreateTimer(_ => Check(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        Check();

        void Check()
        {
            var until = deadline.ExpiresAt;
            if (until == long.MinValue)
                return;
            var left = host.Clock.Until(until);
            if (left <= TimeSpan.Zero)
            {
                deadline.Expire();
                return;
            }

            if (IsPoolFull)
                _onPoolFull?.Invoke();
            timer!.Change(left < checkInterval ? left.ForTimer() : checkInterval, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>
    /// Cancels token sources in FIFO order even if the run queue is shuffled, as the library does.
    /// </summary>
    public override void Cancel(CancellationTokenSource source)
    {
        _cancelling.Enqueue(source);
        host.Post(static queue => CancelNext((Queue<CancellationTokenSource>)queue!), _cancelling);
    }

    public override ConfiguredTaskAwaitable YieldAsync() =>
        Task.CompletedTask.ConfigureAwait(
            ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.ContinueOnCapturedContext);

    public override async Task<T> Track<T>(Task<T> task) => await task;

    public override async Task Track(Task task) => await task;

    public override async Task Start(Func<Task> work)
    {
        await Task.Yield();
        await work();
    }

    /// <summary>Runs only the deadline and cancellation threads of a paused host, as if its pool hung.</summary>
    public void RunDedicatedThreads()
    {
        SynchronizationContext.SetSynchronizationContext(new DedicatedThread(host));
        foreach (var deadline in _deadlines.FindAll(watched => watched.ExpiresAt <= host.Clock.GetTimestamp()))
        {
            if (deadline.ExpiresAt != long.MinValue)
                deadline.Expire();
        }

        while (_cancelling.Count > 0)
            CancelNext(_cancelling);
    }

    private static void CancelNext(Queue<CancellationTokenSource> queue)
    {
        try
        {
            if (queue.TryDequeue(out var source))
                source.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // The cancellation token source was disposed, so it has no listeners to notify.
        }
    }

    /// <summary>Differs from the host's context, so that no continuation runs inline.</summary>
    private sealed class DedicatedThread(Host host) : SynchronizationContext, ISimulatedContext
    {
        public override void Post(SendOrPostCallback d, object? state) => host.Post(d, state);
    }
}
