namespace AspireElection.Jobs;

/// <summary>A <see cref="FailedRun"/> that waits for the callbacks, and so has no scope yet.</summary>
internal sealed record RunFailure(string Job, string? Key, DateTimeOffset Time, string Error, Exception? Exception)
{
    public FailedRun ToFailedRun(IServiceProvider services) => new()
    {
        Job = Job,
        Key = Key,
        ScheduledTime = Time,
        Error = Error,
        Exception = Exception,
        Services = services,
    };
}

/// <summary>A function that the application has passed to <c>OnJobFailed</c>.</summary>
internal sealed record FailureCallback(Func<FailedRun, CancellationToken, Task> InvokeAsync);
