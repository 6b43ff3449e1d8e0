using System.Runtime.ExceptionServices;
using AspireElection.Jobs;
using AspireElection.Telemetry;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Hosting;

/// <summary>
/// Runs a hosted service as a job that lasts as long as the leadership, with the calls and tokens of the generic host.
/// </summary>
/// <param name="services">All hosted services of the election.</param>
/// <param name="position">The index of this service among the election's hosted services.</param>
internal sealed class ServiceJob(HostedServices services, int position) : ILeaderJob, ISuspendableJob
{
    public ServiceRegistration Registration { get; } = services.Registrations[position];

    public string Name => Registration.Name;

    public JobSchedule Schedule => JobSchedule.WhileLeading;

    /// <summary>Returns why the service cannot be created, or null if it can.</summary>
    public string? Validate() => Registration.Validate(services.Graph);

    public void OnSuspended(Leadership leadership) => services.OrderOf(leadership).SkipStart(position);

    public async Task<JobOutcome> RunAsync(JobContext context, CancellationToken stopping)
    {
        var order = services.OrderOf(context.Leadership);
        using var membership = order.Join(position);
        await using var scope = services.Scopes.CreateAsyncScope();
        PartitionScope.Enter(scope.ServiceProvider, context.Partition);
        var (service, isSingleton) = Registration.Resolve(services.Graph, scope.ServiceProvider);
        using var run = new ServiceRun(service, services, order, position, context.Leadership);
        List<Exception> errors = [];
        await CollectAsync(errors, () => run.StartAsync(stopping));
        if (errors.Count == 0)
        {
            context.OnServiceStarted?.Invoke();
            await WaitAsync(run.ExecuteTask, stopping);
        }

        // A lost lease can end the work before the stopping token is canceled.
        var wasStopped = stopping.IsCancellationRequested || !context.Leadership.IsTrusted;
        await run.StopAsync(new Disposal(isSingleton ? null : service), call => CollectAsync(errors, call));
        if (run.ExecuteTask is { } work)
            await CollectAsync(
                errors,
                () => work,
                isExpected: error => error is OperationCanceledException && (wasStopped || errors.Count > 0));
        Throw(errors, wasStopped);
        if (wasStopped || stopping.IsCancellationRequested)
            throw new OperationCanceledException(stopping);
        JobLog.ServiceReturned(services.Logger, Name, context.Term.Election);
        return JobOutcome.Done;
    }

    private static async Task CollectAsync(
        List<Exception> errors, Func<Task> call, Func<Exception, bool>? isExpected = null)
    {
        try
        {
            await call();
        }
        catch (Exception error)
        {
            if (isExpected?.Invoke(error) != true)
                errors.Add(error);
        }
    }

    private static void Throw(List<Exception> errors, bool wasStopped)
    {
        if (wasStopped)
            errors.RemoveAll(error => error is OperationCanceledException);
        if (errors.Distinct().Count() > 1)
            throw new AggregateException(errors);
        if (errors.Count > 0)
            ExceptionDispatchInfo.Throw(errors[0]);
    }

    /// <summary>Waits until the leadership ends, or the service is suspended or needs a restart.</summary>
    private async Task WaitAsync(Task? work, CancellationToken stopping)
    {
        var stopped = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var registration = stopping.UnsafeRegister(_ => stopped.TrySetResult(), null);
        if (work is null ||
            (await Task.WhenAny(work, stopped.Task) == work && work.IsCompletedSuccessfully &&
                !Registration.RestartsAfterReturn))
            await stopped.Task;
    }
}
