using Microsoft.Extensions.DependencyInjection;
using Quartz;

namespace AspireElection.Libraries;

/// <summary>The registration and the tests that both major versions of Quartz share.</summary>
public abstract class QuartzTests<TJob, TLongJob> : LibraryTests
    where TJob : class, IJob
    where TLongJob : class, IJob
{
    private bool _waitsForJobs = true;
    private bool _hasLongJob;

    [Fact]
    public async Task By_default_a_running_job_is_not_canceled_and_overlaps_with_the_successor()
    {
        (_waitsForJobs, _hasLongJob) = (false, true);
        var (first, second) = await StartAsync();
        var token = await first.Work.LongRun;

        await HandOverAsync(first, second);
        await UntilOnlyWorkerAsync(second);

        Assert.False(token.IsCancellationRequested);
    }

    [Fact]
    public async Task With_interruption_on_shutdown_a_handover_cancels_a_running_job()
    {
        (Interrupts, _hasLongJob) = (true, true);
        var (first, second) = await StartAsync();
        var token = await first.Work.LongRun;

        await HandOverAsync(first, second);

        Assert.True(token.IsCancellationRequested);
    }

    protected bool Interrupts { get; private set; }

    protected override void Register(IServiceCollection services)
    {
        services.AddQuartz(quartz =>
        {
            quartz.ScheduleJob<TJob>(trigger => trigger.StartNow()
                .WithSimpleSchedule(schedule => schedule.WithInterval(TimeSpan.FromMilliseconds(100)).RepeatForever()));
            if (_hasLongJob)
                quartz.ScheduleJob<TLongJob>(trigger => trigger.StartNow());
        });
        services.AddQuartzHostedService(options => options.WaitForJobsToComplete = _waitsForJobs);
    }
}
