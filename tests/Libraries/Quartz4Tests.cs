using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Quartz;

namespace AspireElection.Libraries;

public sealed class Quartz4Tests : QuartzTests<Quartz4Tests.Job, Quartz4Tests.LongJob>
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_scheduler_fails_to_start_in_a_second_term(bool losesLease)
    {
        var first = await StartSecondTermAsync(losesLease);

        await UntilHealthAsync(first, JobsCheck, HealthStatus.Degraded);

        Assert.Contains("has been shut down", (await first.CheckAsync(JobsCheck)).Description);
    }

    [Fact]
    public async Task The_health_check_of_Quartz_is_unhealthy_on_a_follower()
    {
        var (leader, follower) = await StartAsync();

        await UntilHealthAsync(leader, "quartz", HealthStatus.Healthy);

        Assert.Equal(HealthStatus.Unhealthy, (await follower.CheckAsync("quartz")).Status);
    }

    protected override void Register(IServiceCollection services)
    {
        base.Register(services);
        services.AddHealthChecks().AddQuartz(options => options.Name = "quartz");
        if (Interrupts)
        {
            services.AddQuartz(quartz => quartz.ConfigureScheduler(
                options => options.ShutdownJobInterruption = ShutdownJobInterruption.Always));
        }
    }

    public sealed class Job(Work work) : IJob
    {
        public ValueTask Execute(IJobExecutionContext context, CancellationToken cancellationToken)
        {
            work.Run();
            return ValueTask.CompletedTask;
        }
    }

    public sealed class LongJob(Work work) : IJob
    {
        public ValueTask Execute(IJobExecutionContext context, CancellationToken cancellationToken) =>
            new(work.RunLongAsync(cancellationToken));
    }
}
