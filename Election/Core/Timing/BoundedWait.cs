namespace AspireElection.Timing;

/// <summary>Timeouts for operations that may ignore their cancellation token.</summary>
internal static class BoundedWait
{
    /// <summary>
    /// Waits for at most <paramref name="timeout"/>. A later failure of the operation is observed, so that an outage is
    /// not reported again through <see cref="TaskScheduler.UnobservedTaskException"/>.
    /// </summary>
    /// <exception cref="TimeoutException">The operation did not complete in time.</exception>
    public static Task<T> WithTimeout<T>(
        this ValueTask<T> operation,
        TimeSpan timeout,
        TimeProvider clock,
        CancellationToken cancellationToken = default)
    {
        var task = operation.AsTask();
        ObserveFailure(task);
        return task.WaitAsync(timeout, clock, cancellationToken);
    }

    /// <inheritdoc cref="WithTimeout{T}"/>
    public static Task WithTimeout(
        this ValueTask operation, TimeSpan timeout, TimeProvider clock, CancellationToken cancellationToken = default)
    {
        var task = operation.AsTask();
        ObserveFailure(task);
        return task.WaitAsync(timeout, clock, cancellationToken);
    }

    /// <summary>Stops waiting when the token is canceled. A later failure of the task is observed.</summary>
    public static Task<T> AbandonOn<T>(this Task<T> task, CancellationToken cancellationToken)
    {
        ObserveFailure(task);
        return task.WaitAsync(cancellationToken);
    }

    /// <inheritdoc cref="AbandonOn{T}"/>
    public static Task AbandonOn(this Task task, CancellationToken cancellationToken)
    {
        ObserveFailure(task);
        return task.WaitAsync(cancellationToken);
    }

    /// <summary>Waits for the duration or for cancellation, without throwing.</summary>
    /// <remarks>
    /// <c>Task.WhenAny</c> would observe a canceled delay on the thread pool, outside the context of a simulation.
    /// </remarks>
    public static async Task PauseAsync(
        this TimeProvider clock, TimeSpan duration, CancellationToken cancellationToken) =>
        await Task.Delay(duration, clock, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

    /// <summary>
    /// Waits until the task completes, the limit passes or the token is canceled, without throwing. Returns whether the
    /// task has completed.
    /// </summary>
    public static async Task<bool> CompletesWithinAsync(
        this Task task, TimeSpan limit, TimeProvider clock, CancellationToken cancellationToken = default)
    {
        if (task.IsCompleted)
            return true;
        using var timer = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        await Task.WhenAny(task, clock.PauseAsync(limit, timer.Token));
        timer.Cancel();
        return task.IsCompleted;
    }

    private static void ObserveFailure(Task task)
    {
        if (!task.IsCompleted)
        {
            task.ContinueWith(
                static t => t.Exception,
                CancellationToken.None,
                TaskContinuationOptions.OnlyOnFaulted | TaskContinuationOptions.ExecuteSynchronously,
                TaskScheduler.Default);
        }
    }
}
