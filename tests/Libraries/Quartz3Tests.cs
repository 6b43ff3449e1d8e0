using Microsoft.Extensions.DependencyInjection;
using Quartz;

namespace AspireElection.Libraries;

public sealed class Quartz3Tests : QuartzTests<Quartz3Tests.Job, Quartz3Tests.LongJob>
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Work_runs_again_in_a_second_term(bool losesLease) => AssertSecondTermWorksAsync(losesLease);

    protected override void Register(IServiceCollection services)
    {
        base.Register(services);
        services.AddQuartz(quartz =>
        {
            // Hosts in one process must not share a scheduler, which Quartz 3 may look up by name.
            quartz.SchedulerName = Guid.NewGuid().ToString("N");
            quartz.InterruptJobsOnShutdownWithWait = Interrupts;
        });
    }

    public sealed class Job(Work work) : IJob
    {
        public Task Execute(IJobExecutionContext context)
        {
            work.Run();
            return Task.CompletedTask;
        }
    }

    public sealed class LongJob(Work work) : IJob
    {
        public Task Execute(IJobExecutionContext context) => work.RunLongAsync(context.CancellationToken);
    }
}
