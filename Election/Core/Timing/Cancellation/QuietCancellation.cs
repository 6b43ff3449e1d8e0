namespace AspireElection.Timing;

/// <summary>Cancels tokens on which the application has registered callbacks.</summary>
internal static class QuietCancellation
{
    /// <summary>Ignores the exceptions of callbacks, which may use what their owner has already disposed.</summary>
    public static void CancelQuietly(this CancellationTokenSource source)
    {
        try
        {
            source.Cancel();
        }
        catch (Exception error) when (error is AggregateException or ObjectDisposedException)
        {
            // The token is canceled even if a callback throws, and a disposed source has nothing to cancel.
        }
    }

    /// <summary>
    /// Completes when the source is canceled and its callbacks have returned. It must be called before the token is
    /// handed out, because callbacks run in reverse order.
    /// </summary>
    public static Task AfterCallbacksAsync(this CancellationTokenSource source)
    {
        var canceled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        source.Token.UnsafeRegister(_ => canceled.SetResult(), null);
        return canceled.Task;
    }
}
