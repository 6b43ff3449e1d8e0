using AspireElection.Timing;

namespace AspireElection;

/// <summary>Disposes an object that the container does not track, as the container would.</summary>
internal readonly struct Disposal(object? instance) : IAsyncDisposable
{
    /// <summary>
    /// Blocks on an asynchronous disposal. The dependency injection container creates services synchronously, and some
    /// can only be disposed asynchronously.
    /// </summary>
    public static void Wait(Func<ValueTask> dispose)
    {
        using var detached = CallerContext.Leave();
        dispose().AsTask().GetAwaiter().GetResult();
    }

    public async ValueTask DisposeAsync()
    {
        if (instance is IAsyncDisposable asynchronous)
            await asynchronous.DisposeAsync();
        else
            (instance as IDisposable)?.Dispose();
    }
}
