using System.Runtime.CompilerServices;
using AspireElection.Timing;

namespace AspireElection.Tests.Simulation.Histories;

/// <summary>
/// Runs the library's dedicated threads on the simulation thread. Each piece of their work is an item in the simulated
/// host's run queue.
/// </summary>
internal sealed class NodeThreads(Host host) : ElectionThreads
{
    private readonly Queue<CancellationTokenSource> _cancelling = new();

    /// <summary>
    /// Waits for the deadline in short intervals, as the real watcher thread does, because timers do not advance during
    /// a machine suspend.
    /// </summary>
    public override void WatchDeadline(IDeadline deadline, TimeSpan checkInterval)
    {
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
                deadline.Expire();
            else
                timer!.Change(left < checkInterval ? left.ForTimer() : checkInterval, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>
    /// Cancels token sources in FIFO order even if the run queue is shuffled, because the library cancels them on a
    /// single thread.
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

    private static void CancelNext(Queue<CancellationTokenSource> queue)
    {
        try
        {
            queue.Dequeue().Cancel();
        }
        catch (ObjectDisposedException)
        {
            // The cancellation token source was disposed, so it has no listeners to notify.
        }
    }
}
