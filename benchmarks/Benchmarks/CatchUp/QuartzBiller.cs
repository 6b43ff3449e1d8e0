using Npgsql;
using Quartz;

namespace AspireElection.Benchmarks.CatchUp;

/// <summary>A node of a Quartz cluster with a trigger per tenant. A unique index prevents a second invoice.</summary>
internal sealed class QuartzBiller(BillingPlan plan, string connection) : IBiller
{
    /// <summary>Quartz creates the job without a container.</summary>
    private static NpgsqlDataSource? s_database;

    private IScheduler? _scheduler;

    public async Task PrepareAsync()
    {
        _scheduler = await BuildAsync();
        await Invoices.CreateTableAsync(s_database!, hasUniqueIndex: true);
        var triggers = plan.Tenants.Select(tenant => TriggerBuilder.Create()
            .WithIdentity(tenant)
            .WithCronSchedule($"{plan.TimeFields} * * ?", cron => cron
                .InTimeZone(TimeZoneInfo.Utc)
                .WithMisfireInstruction(CronTriggerMisfireInstruction.IgnoreMisfires))
            .Build());
        await _scheduler.ScheduleJob(JobBuilder.Create<BillJob>().RequestRecovery().Build(), [.. triggers]);
    }

    public async Task StartAsync()
    {
        _scheduler = await BuildAsync();
        await _scheduler.Start();
    }

    private async Task<IScheduler> BuildAsync()
    {
        s_database = NpgsqlDataSource.Create(connection);
        return await QuartzSchedulerBuilder.Create(quartz => quartz
            .ConfigureScheduler(options =>
            {
                options.IdleWaitTime = TimeSpan.FromSeconds(1);
                options.InstanceId = Guid.NewGuid().ToString("N");
            })
            .UseDefaultThreadPool(BillingPlan.ConcurrentRuns)
            .UsePersistentStore(store =>
            {
                store.UsePostgres(connection);
                store.ProvisionSchema();
                store.UseClustering();
            })).BuildScheduler();
    }

    private sealed class BillJob : IJob
    {
        public async ValueTask Execute(IJobExecutionContext context, CancellationToken cancellationToken)
        {
            var (tenant, night) = (context.Trigger.Key.Name, context.ScheduledFireTimeUtc!.Value);
            await Invoices.AddAsync(s_database!.CreateCommand, tenant, night, cancellationToken);
        }
    }
}
