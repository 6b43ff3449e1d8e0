namespace AspireElection.Jobs;

/// <summary>A job that was added as a function.</summary>
internal sealed record DelegateJob(
    string Name, JobSchedule Schedule, JobRetry Retry, Func<JobContext, CancellationToken, Task<JobOutcome>> Run)
    : ILeaderJob
{
    /// <inheritdoc cref="WorkDefinition.IsRoutine"/>
    public bool IsRoutine { get; init; }

    public Task<JobOutcome> RunAsync(JobContext context, CancellationToken stopping) => Run(context, stopping);
}
