using Quartz;

namespace AspireElection.Benchmarks.Contenders;

/// <summary>A node of a Quartz cluster on PostgreSQL. The node that runs the single job is the leader.</summary>
/// <param name="connection">The database's connection string.</param>
/// <param name="leaseDuration">How long until an unresponsive node is considered dead.</param>
internal sealed class QuartzContender(string connection, TimeSpan leaseDuration) : IContender
{
    private static readonly JobKey s_job = new("lead");

    /// <summary>
    /// Quartz detects a dead node only when another node checks in, so a long check-in interval would delay the
    /// failover.
    /// </summary>
    private static readonly TimeSpan s_checkInInterval = TimeSpan.FromSeconds(1);

    private IScheduler? _scheduler;

    public async Task CampaignAsync()
    {
        _scheduler = await QuartzSchedulerBuilder.Create(quartz => quartz
            .ConfigureScheduler(options =>
            {
                // The polling interval for a job that another node released.
                options.IdleWaitTime = TimeSpan.FromSeconds(1);
                options.InstanceId = Guid.NewGuid().ToString("N");
                options.ShutdownJobInterruption = ShutdownJobInterruption.Always;
            })
            .UsePersistentStore(store =>
            {
                store.UsePostgres(connection);
                store.ProvisionSchema();
                store.UseClustering(cluster =>
                    (cluster.CheckinInterval, cluster.CheckinMisfireThreshold) =
                        (s_checkInInterval, leaseDuration - s_checkInInterval));
                store.ConfigureStore(options => options.RecoverFiringsCancelledByShutdown = true);
            })).BuildScheduler();
        if (!await _scheduler.Exists(s_job))
            await _scheduler.ScheduleJob(
                JobBuilder.Create<LeaderJob>().WithIdentity(s_job).RequestRecovery().Build(),
                TriggerBuilder.Create().StartNow().Build());
        await _scheduler.Start();
    }

    public Task ResignAsync() => _scheduler!.Shutdown(waitForJobsToComplete: true).AsTask();

    private sealed class LeaderJob : IJob
    {
        public async ValueTask Execute(IJobExecutionContext context, CancellationToken cancellationToken) =>
            await ContenderJob.Body(cancellationToken);
    }
}
