using System.Runtime.ExceptionServices;
using AspireElection.Jobs;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Hosting;

/// <summary>
/// A job that is re-created for each run in a separate scope, because it or its factory may need scoped services such
/// as a <c>DbContext</c>.
/// </summary>
internal sealed class ScopedJob<TJob> : ILeaderJob, IReloadableJob
    where TJob : class, ILeaderJob
{
    private readonly IServiceScopeFactory _scopes;
    private readonly Func<IServiceProvider, TJob> _create;
    private readonly Func<TJob, bool> _isSingleton;
    private JobSchedule? _schedule;
    private ExceptionDispatchInfo? _scheduleError;

    /// <param name="scopes">Creates the scopes.</param>
    /// <param name="create">Creates the job from a scope.</param>
    /// <param name="isSingleton">Whether the host owns an instance, which is then not disposed.</param>
    public ScopedJob(IServiceScopeFactory scopes, Func<IServiceProvider, TJob> create, Func<TJob, bool> isSingleton)
    {
        (_scopes, _create, _isSingleton) = (scopes, create, isSingleton);
        Disposal.Wait(ReloadAsync);
    }

    public string Name { get; private set; } = "";

    public JobSchedule Schedule
    {
        get
        {
            _scheduleError?.Throw();
            return _schedule!;
        }
    }

    public JobRetry Retry { get; private set; } = JobRetry.Default;

    public async ValueTask ReloadAsync() =>
        await UseAsync(null, static (_, _) => Task.FromResult(JobOutcome.Done));

    public Task<JobOutcome> RunAsync(JobContext context, CancellationToken stopping) =>
        UseAsync(context.Partition, (job, services) => job.RunAsync(context.WithServices(services), stopping));

    private async Task<JobOutcome> UseAsync(
        PartitionContext? partition, Func<TJob, IServiceProvider, Task<JobOutcome>> use)
    {
        await using var scope = _scopes.CreateAsyncScope();
        PartitionScope.Enter(scope.ServiceProvider, partition);
        var job = _create(scope.ServiceProvider);
        await using var _ = new Disposal(_isSingleton(job) ? null : job);
        Name = job.Name;
        try
        {
            (_schedule, Retry, _scheduleError) = (job.Schedule, job.Retry, null);
        }
        catch (Exception exception)
        {
            // The scheduler reports the exception when it reads the job's schedule. The job's run is unaffected.
            _scheduleError = ExceptionDispatchInfo.Capture(exception);
        }

        return await use(job, scope.ServiceProvider);
    }
}
