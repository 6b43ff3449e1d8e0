namespace AspireElection.Timing;

/// <summary>
/// Keeps the library's continuations off the caller's <see cref="SynchronizationContext"/> and
/// <see cref="TaskScheduler"/>, so that a UI thread can block on any call. Every public asynchronous method starts with
/// <c>using var detached = CallerContext.Leave();</c>.
/// </summary>
/// <remarks>
/// The caller's context is left at the library's entry points and not at each <c>await</c>, because the deterministic
/// simulation must receive every continuation to replay a seed. The base class posts to the thread pool, and a pool
/// thread has no context.
/// </remarks>
internal sealed class CallerContext : SynchronizationContext, IDisposable
{
    private readonly SynchronizationContext? _caller = Current;

    /// <summary>
    /// Hides the caller's context until the result is disposed or the calling async method yields. Null if there is
    /// none to hide.
    /// </summary>
    public static CallerContext? Leave()
    {
        if (Current is CallerContext or ISimulatedContext ||
            (Current is null && TaskScheduler.Current == TaskScheduler.Default))
            return null;
        var replacement = new CallerContext();
        SetSynchronizationContext(replacement);
        return replacement;
    }

    /// <summary>Hides the caller's context in each step of an enumeration.</summary>
    public static IAsyncEnumerable<T> Leave<T>(IAsyncEnumerable<T> source) => new Sequence<T>(source);

    public void Dispose()
    {
        // If an async method has yielded, the runtime has restored the caller's context, and this is another thread.
        if (Current == this)
            SetSynchronizationContext(_caller);
    }

    private sealed class Sequence<T>(IAsyncEnumerable<T> source) : IAsyncEnumerable<T>
    {
        public IAsyncEnumerator<T> GetAsyncEnumerator(CancellationToken cancellationToken = default) =>
            new Enumerator<T>(source.GetAsyncEnumerator(cancellationToken));
    }

    private sealed class Enumerator<T>(IAsyncEnumerator<T> source) : IAsyncEnumerator<T>
    {
        public T Current => source.Current;

        public ValueTask<bool> MoveNextAsync()
        {
            using var detached = Leave();
            return source.MoveNextAsync();
        }

        public ValueTask DisposeAsync()
        {
            using var detached = Leave();
            return source.DisposeAsync();
        }
    }
}

/// <summary>
/// Marks the <see cref="SynchronizationContext"/> of a deterministic simulation, which the library never leaves.
/// </summary>
internal interface ISimulatedContext;
