namespace AspireElection.Jobs;

/// <summary>A <see cref="FailedRun"/> that waits for the callbacks, and so has no scope yet.</summary>
internal sealed record RunFailure(string Job, string? Key, DateTimeOffset Time, string Error, Exception? Exception)
{
    /// <inheritdoc cref="FailedRun.MissedCount"/>
    public long MissedCount { get; init; }

    /// <summary>Returns whether this node is to report it, if other nodes may have found the same.</summary>
    public Func<CancellationToken, Task<bool>>? ClaimAsync { get; init; }

    public FailedRun ToFailedRun(IServiceProvider services) => new()
    {
        Job = Job,
        Key = Key,
        ScheduledTime = Time,
        Error = Error,
        Exception = Exception,
        MissedCount = MissedCount,
        Services = services,
    };
}

/// <summary>A function that the application has passed to <c>OnJobFailed</c>.</summary>
internal sealed record FailureCallback(Func<FailedRun, CancellationToken, Task> InvokeAsync);
