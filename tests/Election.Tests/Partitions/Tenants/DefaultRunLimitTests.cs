using AspireElection.Jobs;
using AspireElection.Tests.Jobs.Ordinary;

namespace AspireElection.Tests.Partitions.Tenants;

/// <summary>Tests how many tenants run at a time if the application has set no limit.</summary>
public sealed class DefaultRunLimitTests
{
    private static string[] Forty => [.. Enumerable.Range(0, 40).Select(number => $"t{number}")];

    [Fact]
    public void Sixteen_tenants_run_at_a_time_until_all_have_run() => Deployment.Run(async cluster =>
    {
        var job = new Invoices(cluster, Forty) { SecondsFor = _ => 50 };
        await cluster.StartAsync(job.AddForEachTenant);

        await job.UntilAsync(0, 160);

        Assert.Equal((16, 40), (job.MostRunning, job.Started));
    });

    [Theory]
    [InlineData(null, 32, 40)]
    [InlineData(16, 16, 16)]
    public void A_run_that_is_older_than_a_minute_counts_only_toward_a_limit_that_is_set(
        int? limit, int afterOneMinute, int afterTwo) => Deployment.Run(async cluster =>
    {
        var job = new Invoices(cluster, Forty) { SecondsFor = _ => 3000, MaxConcurrentRuns = limit };
        await cluster.StartAsync(job.AddForEachTenant);

        await job.UntilAsync(0, 59);
        Assert.Equal(16, job.Started);
        await job.UntilAsync(0, 61);
        Assert.Equal(afterOneMinute, job.Started);
        await job.UntilAsync(0, 121);
        Assert.Equal(afterTwo, job.Started);
    });

    [Theory]
    [InlineData(null, 40)]
    [InlineData(16, 16)]
    public void Only_the_default_limit_yields_before_the_start_window_closes(int? limit, int started) =>
        Deployment.Run(async cluster =>
        {
            var job = new Invoices(cluster, Forty) { SecondsFor = _ => 50, MaxConcurrentRuns = limit };
            job.Schedule = job.Schedule.StartWithin(TimeSpan.FromSeconds(20));
            await cluster.StartAsync(job.AddForEachTenant);

            await job.UntilAsync(0, 9);
            Assert.Equal(16, job.Started);
            await job.UntilAsync(0, 200);
            Assert.Equal(started, job.Started);
        });

    [Fact]
    public void The_default_limit_yields_before_the_next_hour_would_replace_a_waiting_run() =>
        Deployment.Run(async cluster =>
        {
            var job = new Invoices(cluster, Forty) { SecondsFor = _ => 50 };
            var first = await cluster.StartAsync(job.AddForEachTenant);
            await job.UntilAsync(0, -10);
            await cluster.StopAsync(first);
            await job.UntilAsync(1, -70);

            await cluster.StartAsync(job.AddForEachTenant);
            await job.UntilAsync(1, -1);

            Assert.Equal(40, job.Started);
        });

    [Fact]
    public void A_frequent_job_keeps_to_the_default_limit() => Deployment.Run(async cluster =>
    {
        var job = new Invoices(cluster, Forty) { SecondsFor = _ => 20, Schedule = JobSchedule.Cron("*/10 * * * * *") };
        await cluster.StartAsync(job.AddForEachTenant);

        await cluster.DelayAsync(120);

        Assert.Equal(16, job.MostRunning);
    });
}
