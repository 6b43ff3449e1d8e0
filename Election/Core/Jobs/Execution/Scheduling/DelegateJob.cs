namespace AspireElection.Jobs;

/// <summary>A job that was added as a function.</summary>
internal sealed record DelegateJob(
    string Name, JobSchedule Schedule, JobRetry Retry, Func<JobContext, CancellationToken, Task<JobOutcome>> Run)
    : ILeaderJob
{
    /// <inheritdoc cref="WorkDefinition.IsRoutine"/>
    public bool IsRoutine { get; init; }

    /// <summary>
    /// Adapts a function of the application. Its task is inspected when it completes, because a function that returns
    /// an outcome or another task also converts to one that returns a plain <see cref="Task"/>.
    /// </summary>
    /// <exception cref="ArgumentNullException">An argument other than <paramref name="retry"/> is null.</exception>
    public static DelegateJob Adapt(
        string name, JobSchedule schedule, Func<JobContext, CancellationToken, Task> run, JobRetry? retry)
    {
        ArgumentNullException.ThrowIfNull(name);
        ArgumentNullException.ThrowIfNull(schedule);
        ArgumentNullException.ThrowIfNull(run);
        return new DelegateJob(name, schedule, retry ?? JobRetry.Default, async (context, stopping) =>
        {
            var innermost = await NestedTask.AwaitAsync(run(context, stopping));
            return innermost is Task<JobOutcome> outcome ? await outcome : JobOutcome.Done;
        });
    }

    public Task<JobOutcome> RunAsync(JobContext context, CancellationToken stopping) => Run(context, stopping);
}
