using AspireElection.Jobs;

namespace AspireElection.Tests.Jobs.Ordinary;

/// <summary>Occurrences of a job that is paused, moved or new.</summary>
[Collection(ProcessWideListeners.Name)]
public sealed class ScheduleEdgeTests
{
    [Theory]
    [InlineData(Nights.LeaderKey)]
    [InlineData("tenant")]
    public void A_paused_night_is_listed_without_a_warning_and_runs_only_if_it_is_retried(string key) =>
        Deployment.Run(async cluster =>
        {
            var job = key == Nights.LeaderKey ? new Nights(cluster) : new Nights(cluster, key);
            var replica = await cluster.StartAsync(job.Add);
            await cluster.DelayAsync(30);
            await replica.Node.PauseJobAsync(Nights.Name);
            await job.UntilAsync(1, 1200);

            await replica.Node.ResumeJobAsync(Nights.Name);
            Assert.True(await replica.Node.RetryJobAsync(Nights.Name, job[1]));
            await cluster.DelayAsync(1200);

            Assert.Equal([(key, job[1])], job.Bills);
            Assert.Equal("0 missed", await job.UnfinishedAsync(key));
            Assert.DoesNotContain(replica.Log, line => line.Contains("missed"));
            await cluster.AssertHealthyAsync();
        });

    [Theory]
    [InlineData(Nights.LeaderKey)]
    [InlineData("tenant")]
    public void A_paused_night_is_listed_when_it_passes(string key) => Deployment.Run(async cluster =>
    {
        var job = key == Nights.LeaderKey ? new Nights(cluster) : new Nights(cluster, key);
        var replica = await cluster.StartAsync(job.Add);
        await cluster.DelayAsync(30);
        await replica.Node.PauseJobAsync(Nights.Name);

        await job.UntilAsync(0, 5);
        Assert.Equal("0 missed", await job.UnfinishedAsync(key));
        await job.UntilAsync(1, 5);
        Assert.Equal("0 missed, 1 missed", await job.UnfinishedAsync(key));
        await cluster.AssertHealthyAsync();
    });

    [Fact]
    public void A_night_runs_if_another_node_has_resumed_its_job_just_before() => Deployment.Run(async cluster =>
    {
        var job = new Nights(cluster);
        await cluster.StartAsync(job.Add);
        var other = await cluster.StartAsync(job.Add);
        await other.Node.PauseJobAsync(Nights.Name);
        await job.UntilAsync(0, -0.01);

        await other.Node.ResumeJobAsync(Nights.Name);
        await cluster.DelayAsync(60);

        Assert.Equal([(Nights.LeaderKey, job[0])], job.Bills);
    });

    [Fact]
    public void A_long_pause_keeps_the_failed_night_and_run_now_serves_the_latest() => Deployment.Run(async cluster =>
    {
        var job = new Nights(cluster) { Fails = (_, _) => true, Retry = JobRetry.Never };
        var old = await cluster.StartAsync(job.Add);
        await job.UntilAsync(0, 60);
        await old.Node.PauseJobAsync(Nights.Name);
        await cluster.StopAsync(old);
        await job.UntilAsync(25, 60);
        var replica = await cluster.StartAsync(job.Add);

        await replica.Node.ResumeJobAsync(Nights.Name);
        await cluster.DelayAsync(5);
        var outcomes = await replica.Node.GetUnfinishedRunsAsync(Nights.Name).Select(run => run.Outcome).ToListAsync();
        Assert.Equal(["failed", .. Enumerable.Repeat("missed", 25)], outcomes);
        await replica.Node.RunJobAsync(Nights.Name);
        await cluster.DelayAsync(5);

        Assert.Equal([job[0], job[25]], job.Starts.Select(start => start.Time));
    });

    [Fact]
    public void A_night_of_a_new_job_that_passes_under_the_old_build_is_listed() => Deployment.Run(async cluster =>
    {
        var job = new Nights(cluster);
        var old = await cluster.StartAsync(_ => { });
        await cluster.StartAsync(job.Add);
        await job.UntilAsync(0, 60);

        await cluster.StopAsync(old);
        await cluster.DelayAsync(30);

        Assert.Equal("0 missed", await job.UnfinishedAsync());
        Assert.Empty(job.Starts);
        await cluster.AssertHealthyAsync();
    });

    [Theory]
    [InlineData("0 9 * * *", "0 8 * * *", "03-05 08:30", "03-05 08:00")]
    [InlineData("0 20 * * *", "0 6 * * *", "03-05 12:00", "03-05 06:00")]
    [InlineData("0 1 * * *", "0 23 * * *", "03-05 00:30", null)]
    [InlineData("0 2 * * FRI", "0 2 * * MON", "03-13 12:00", "03-11 02:00")]
    [InlineData("0 2 28 * *", "0 2 5 * *", "03-10 12:00", "03-05 02:00")]
    [InlineData("0 9 * * *", "0 8 * * *", "03-05 07:30", null)]
    [InlineData("0 9 * * *", "0 8 * * *", "03-05 09:30", null)]
    [InlineData("0 9 * * *", "0 10 * * *", "03-05 08:30", null)]
    [InlineData("0 9 * * *", "0 * * * *", "03-05 07:30", null)]
    public void An_edit_lists_the_period_that_neither_schedule_runs(
        string before, string after, string editedAt, string? expected)
    {
        var now = DateTimeOffset.Parse($"2030-{editedAt}Z", System.Globalization.CultureInfo.InvariantCulture);
        var schedule = JobSchedule.Cron(before);
        var plan = new JobPlan(schedule, JobControlRecord.None) { Scheduled = new(schedule.NextAfter(now)!.Value) };

        plan = JobRules.OnScheduleChanged(plan, JobSchedule.Cron(after), [], new(now, default));

        Assert.Equal(expected, plan.Backlog.ListLatest(2).Select(run => $"{run.Time:u}"[5..16]).SingleOrDefault());
    }
}
