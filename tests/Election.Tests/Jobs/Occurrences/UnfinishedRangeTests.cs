using AspireElection.Jobs;
using AspireElection.Tests.Jobs.Ordinary;
using static AspireElection.Tests.Jobs.Occurrences.Tenants;

namespace AspireElection.Tests.Jobs.Occurrences;

/// <summary>Tests that an operator finds, retries and dismisses every unfinished run of an ordinary job.</summary>
public sealed class UnfinishedRangeTests
{
    [Fact]
    public void The_list_refills_until_every_missed_occurrence_has_been_retried() => Deployment.Run(async cluster =>
    {
        var job = await MissAsync(cluster, through: 45);
        Assert.True(await job.StateAsync() is { UnfinishedCount: 45, UnfinishedRuns.Count: 20 });

        for (var round = 0; round < 3; round++)
        {
            foreach (var run in (await job.StateAsync()).UnfinishedRuns)
                Assert.True(await job.Node.RetryJobAsync(Name, run.ScheduledTime!.Value));

            await cluster.DelayAsync(60);
        }

        Assert.Equal(Nights(0, 46), job.BillsOf().Order());
        Assert.Empty((await job.StateAsync()).UnfinishedRuns);
    });

    [Fact]
    public void A_range_is_retried_once_each_oldest_first_across_a_deployment() => Deployment.Run(async cluster =>
    {
        var job = await MissAsync(cluster, through: 30, "a", "b");
        job.Fails = (_, night) => night == 7;
        job.Starts.Clear();

        var filter = new RunFilter { From = job[5], Through = job[25], Key = "b" };
        var count = await job.Node.RetryUnfinishedRunsAsync(Name, filter);
        await cluster.RollAsync(job.Add);
        await cluster.DelayAsync(120);

        Assert.Equal(21, count);
        Assert.Equal(Nights(5, 25), job.Starts.Select(start => start.Night).Distinct());
        Assert.Single(job.Starts, start => start.Night == 7);
        Assert.Equal([.. Nights(1, 4), 7, .. Nights(26, 30)], await job.UnfinishedAsync("b"));
        Assert.Equal(Nights(1, 30), await job.UnfinishedAsync("a"));
    });

    [Fact]
    public void A_range_that_includes_the_latest_run_restores_the_health() => Deployment.Run(async cluster =>
    {
        var job = new Tenants(cluster) { Retry = JobRetry.Never, Fails = (_, _) => true };
        var replica = await job.StartAsync();
        await job.UntilAsync(2.5);
        job.Fails = (_, _) => false;

        Assert.Equal(3, await job.Node.RetryUnfinishedRunsAsync(Name, RunFilter.All));
        await cluster.DelayAsync(60);

        Assert.Equal(Nights(0, 2), job.BillsOf());
        Assert.Equal("", await Deployment.HealthOfAsync(replica));
        Assert.Equal(0, await job.Node.RetryUnfinishedRunsAsync(Name, RunFilter.All));
    });

    [Fact]
    public void A_dismissed_range_stays_dismissed() => Deployment.Run(async cluster =>
    {
        var job = await MissAsync(cluster, through: 30, "a", "b");

        Assert.Equal(56, await job.Node.DismissUnfinishedRunsAsync(Name, new() { From = job[2.5] }));
        await cluster.DelayAsync(10);
        await cluster.RollAsync(job.Add);
        await cluster.DelayAsync(30);

        Assert.Equal([1, 2, 1, 2], await job.UnfinishedAsync());
        Assert.Equal(4, (await job.StateAsync()).UnfinishedCount);
    });

    [Fact]
    public void The_failure_of_any_of_many_tenants_is_listed() => Deployment.Run(async cluster =>
    {
        var job = new Tenants(cluster, [.. Enumerable.Range(1, 50).Select(tenant => $"tenant-{tenant:00}")])
        {
            Retry = JobRetry.Never,
            Fails = (key, night) => (key, night) is ("tenant-47", 0),
        };
        await job.StartAsync();
        await job.UntilAsync(0.05);
        await job.OutageUntilAsync(1);

        Assert.Equal(job[0], Assert.Single((await job.StateAsync()).UnfinishedRuns).ScheduledTime);
        var run = await job.Node.GetUnfinishedRunsAsync(Name).SingleAsync();
        Assert.Equal(("tenant-47", "failed", "No route."), (run.Key, run.Outcome, run.Error));
    });

    [Fact]
    public void A_span_is_counted_until_it_is_dismissed() => Deployment.Run(async cluster =>
    {
        var runs = 0;
        var node = (await cluster.StartAsync(election => election.AddLeaderJob(
            Name,
            JobSchedule.Cron("*/5 * * * * *"),
            (_, _) => ++runs % 2 == 0 && runs <= 200 ? throw new IOException("No route.") : Task.CompletedTask,
            JobRetry.Never))).Node;
        await cluster.DelayAsync(1100);
        Assert.Equal(100, (await node.GetJobsAsync())[0].UnfinishedCount);

        Assert.Equal(63, await node.RetryUnfinishedRunsAsync(Name, RunFilter.All));
        await cluster.DelayAsync(10);
        var span = Assert.Single((await node.GetJobsAsync())[0].UnfinishedRuns);
        Assert.Equal((37, 37), (span.MissedCount, (await node.GetUnfinishedRunsAsync(Name).SingleAsync()).Count));
        Assert.False(await node.RetryJobAsync(Name, span.ScheduledTime!.Value));
        Assert.True(await node.DismissOccurrenceAsync(Name, span.ScheduledTime.Value));
        await cluster.DelayAsync(10);

        Assert.Equal(0, (await node.GetJobsAsync())[0].UnfinishedCount);
    });

    [Theory]
    [InlineData(0)]
    [InlineData(9)]
    public void The_misses_of_each_outage_are_reported_once_and_those_of_a_pause_are_not(int tenants) =>
        Deployment.Run(async cluster =>
        {
            var job = new Tenants(cluster, [.. Enumerable.Range(0, tenants).Select(tenant => $"{tenant}")]);
            for (var replica = 0; replica < 3; replica++)
                await job.StartAsync();
            await job.UntilAsync(0.05);

            await job.OutageUntilAsync(4.5);
            await job.Node.PauseJobAsync(Name);
            await job.OutageUntilAsync(6.5);
            await job.Node.ResumeJobAsync(Name);
            await job.OutageUntilAsync(8.5);

            Assert.Equal([(job[3], 3L), (job[7], 1)], job.Reports.Select(run => (run.ScheduledTime, run.MissedCount)));
        });

    private static async Task<Tenants> MissAsync(Deployment cluster, int through, params string[] keys)
    {
        var job = new Tenants(cluster, keys);
        await job.StartAsync();
        await job.UntilAsync(0.1);
        await job.OutageUntilAsync(through + 1.1);
        return job;
    }
}
