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
}
