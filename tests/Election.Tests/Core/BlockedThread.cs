namespace AspireElection.Tests.Core;

/// <summary>A UI thread that is blocked: what is posted to its context never runs.</summary>
internal sealed class BlockedThread : SynchronizationContext
{
    /// <summary>Runs the action on such a thread, and fails if it hangs or leaves the thread with another context.</summary>
    public static Task RunAsync(Action action) => Task.Factory.StartNew(
        () =>
        {
            var context = new BlockedThread();
            SetSynchronizationContext(context);
            action();
            Assert.Same(context, Current);
        },
        CancellationToken.None,
        TaskCreationOptions.LongRunning,
        TaskScheduler.Default).WaitAsync(TimeSpan.FromMinutes(1));

    public static T Block<T>(ValueTask<T> call) => call.AsTask().GetAwaiter().GetResult();

    public static void Block(ValueTask call) => Block(call.AsTask());

    public static void Block(Task call) => call.GetAwaiter().GetResult();

    public override void Post(SendOrPostCallback d, object? state)
    {
        // The message loop is not running.
    }
}
