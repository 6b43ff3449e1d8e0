using Quartz;

namespace AspireElection.Benchmarks.Contenders;

/// <summary>A node of a Quartz cluster on PostgreSQL; whoever runs the one job leads.</summary>
/// <param name="connection">The database.</param>
/// <param name="lease">After how long a silent node counts as dead.</param>
internal sealed class QuartzContender(string connection, TimeSpan lease) : IContender
{
    private static readonly JobKey s_job = new("lead");

    /// <summary>A dead node is noticed only at another's check-in: rare ones would add to the lease.</summary>
    private static readonly TimeSpan s_checkIn = TimeSpan.FromSeconds(1);

    private IScheduler? _scheduler;

    public async Task StandAsync()
    {
        _scheduler = await QuartzSchedulerBuilder.Create(quartz => quartz
            .ConfigureScheduler(options =>
            {
                // When a job that was handed back is looked for.
                options.IdleWaitTime = TimeSpan.FromSeconds(1);
                options.InstanceId = Guid.NewGuid().ToString("N");
                options.ShutdownJobInterruption = ShutdownJobInterruption.Always;
            })
            .UsePersistentStore(store =>
            {
                store.UsePostgres(connection);
                store.ProvisionSchema();
                store.UseClustering(cluster => (cluster.CheckinInterval, cluster.CheckinMisfireThreshold) = (s_checkIn, lease - s_checkIn));
                store.ConfigureStore(options => options.RecoverFiringsCancelledByShutdown = true);
            })).BuildScheduler();
        if (!await _scheduler.Exists(s_job))
            await _scheduler.ScheduleJob(JobBuilder.Create<Lead>().WithIdentity(s_job).RequestRecovery().Build(), TriggerBuilder.Create().StartNow().Build());
        await _scheduler.Start();
    }

    public Task ResignAsync() => _scheduler!.Shutdown(waitForJobsToComplete: true).AsTask();

    private sealed class Lead : IJob
    {
        public async ValueTask Execute(IJobExecutionContext context, CancellationToken cancellationToken)
        {
            Stamps.SayLeads();
            await Task.Delay(Timeout.Infinite, cancellationToken);
        }
    }
}
