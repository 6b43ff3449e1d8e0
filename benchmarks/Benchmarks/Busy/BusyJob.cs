using System.Diagnostics;

namespace AspireElection.Benchmarks.Busy;

/// <summary>A job that fills the thread pool for a fixed time per attempt, and counts its attempts.</summary>
internal sealed class BusyJob(BusyBody body)
{
    /// <summary>How long an attempt takes if it is not canceled.</summary>
    public static readonly TimeSpan Duration = TimeSpan.FromSeconds(30);

    /// <summary>How long one item occupies its thread.</summary>
    public static readonly TimeSpan ItemDuration = TimeSpan.FromMilliseconds(200);

    private static readonly TimeSpan s_asynchronousStep = TimeSpan.FromMilliseconds(50);

    /// <summary>The pool starts with one thread per core, so a larger machine needs more items to stay busy.</summary>
    private static readonly int s_itemCount = 5_000 * Environment.ProcessorCount;

    private readonly TaskCompletionSource _allowed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _starts;
    private int _finishes;

    public AttemptCounts Counts => new(Volatile.Read(ref _starts), Volatile.Read(ref _finishes));

    /// <summary>Lets the current attempt and all later ones begin their work.</summary>
    public void AllowWork() => _allowed.TrySetResult();

    public async Task RunAsync(CancellationToken cancellation)
    {
        // Every library starts the job on the first node, before the second node is ready to take it over.
        await _allowed.Task.WaitAsync(cancellation);
        Interlocked.Increment(ref _starts);

        var attempt = new Attempt(cancellation);
        var items = Enumerable.Range(0, s_itemCount);
        switch (body)
        {
            case BusyBody.ParallelLoop:
                Parallel.ForEach(items, _ => attempt.Block());
                break;
            case BusyBody.TaskPerItem:
                await Task.WhenAll(items.Select(_ => attempt.BlockAfterAwaitAsync()));
                break;
            case BusyBody.CpuBound:
                Parallel.ForEach(items, _ => attempt.Spin());
                break;
        }

        cancellation.ThrowIfCancellationRequested();
        Interlocked.Increment(ref _finishes);
    }

    /// <summary>Processes the items of one attempt, and skips those that remain when it is over.</summary>
    private sealed class Attempt(CancellationToken cancellation)
    {
        private readonly long _startedAt = Stopwatch.GetTimestamp();

        private bool IsOver => cancellation.IsCancellationRequested || Stopwatch.GetElapsedTime(_startedAt) >= Duration;

        public void Block()
        {
            if (!IsOver)
                Thread.Sleep(ItemDuration);
        }

        public async Task BlockAfterAwaitAsync()
        {
            // The delay moves the item to the pool. Without it, the caller would process the items one by one.
            await Task.Delay(s_asynchronousStep, CancellationToken.None);
            Block();
        }

        public void Spin()
        {
            if (IsOver)
                return;

            var itemStartedAt = Stopwatch.GetTimestamp();
            while (Stopwatch.GetElapsedTime(itemStartedAt) < ItemDuration)
                Thread.SpinWait(100);
        }
    }
}
