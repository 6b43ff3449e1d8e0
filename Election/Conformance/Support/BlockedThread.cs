namespace AspireElection.Conformance;

/// <summary>Simulates a blocked UI thread: callbacks posted to this synchronization context never run.</summary>
internal sealed class BlockedThread : SynchronizationContext
{
    /// <summary>
    /// Runs the action on a blocked UI thread. Fails if the action hangs or replaces the thread's synchronization
    /// context.
    /// </summary>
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
        // The simulated UI thread is blocked, so posted callbacks never run.
    }
}
