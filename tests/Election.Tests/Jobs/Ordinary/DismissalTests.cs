using AspireElection.Hosting;
using AspireElection.Jobs;

namespace AspireElection.Tests.Jobs.Ordinary;

/// <summary>Tests the gauge of unfinished occurrences, and their dismissal.</summary>
[Collection(ProcessWideListeners.Name)]
public sealed class DismissalTests
{
    private const string Gauge = "election.job.unfinished";

    [Fact]
    public void Failed_and_missed_occurrences_are_counted_until_they_are_retried_or_dismissed() =>
        Deployment.Run(async cluster =>
        {
            var job = new Nights(cluster) { Retry = JobRetry.Never };
            job.Fails = (_, time) => time == job[0];
            var first = await cluster.StartAsync(job.Add);
            await job.UntilAsync(0, 60);
            await cluster.StopAsync(first);
            await job.UntilAsync(2, 60);
            var node = (await cluster.StartAsync(job.Add)).Node;
            await cluster.DelayAsync(60);
            await cluster.AssertHealthyAsync();
            Assert.Equal(("0 failed, 1 missed", 2), (await job.UnfinishedAsync(), cluster.Measure(Gauge)));

            Assert.True(await node.DismissOccurrenceAsync(Nights.Name, job[0]));
            Assert.True(await node.RetryJobAsync(Nights.Name, job[1]));
            await cluster.DelayAsync(60);

            await cluster.AssertHealthyAsync();
            Assert.Equal(0, cluster.Measure(Gauge));
            Assert.Equal([job[2], job[1]], job.Bills.Select(bill => bill.Time));
            Assert.False(await node.DismissOccurrenceAsync(Nights.Name, job[0]));
        });

    [Fact]
    public void Tenants_are_counted_together_and_dismissed_one_by_one_or_all() => Deployment.Run(async cluster =>
    {
        var job = new Nights(cluster, "a", "b", "c");
        job.Fails = (_, time) => time == job[0];
        var node = (await cluster.StartAsync(job.Add)).Node;
        await job.UntilAsync(1, 120);
        Assert.Equal(3, cluster.Measure(Gauge));

        await Assert.ThrowsAsync<ArgumentException>("key", () => node.DismissOccurrenceAsync(Nights.Name, job[0], "d"));
        Assert.True(await node.DismissOccurrenceAsync(Nights.Name, job[0], "b"));
        await cluster.DelayAsync(10);
        Assert.Equal((2, ""), (cluster.Measure(Gauge), await job.UnfinishedAsync("b")));

        Assert.True(await node.DismissOccurrenceAsync(Nights.Name, job[0]));
        await cluster.DelayAsync(10);
        Assert.Equal(0, cluster.Measure(Gauge));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Dismissing_the_latest_failed_run_ends_every_report_also_under_the_next_leader(bool isPartitioned) =>
        Deployment.Run(async cluster =>
        {
            string[] tenants = isPartitioned ? ["a"] : [];
            var job = new Nights(cluster, tenants) { Retry = JobRetry.Never, Fails = (_, _) => true };
            var replica = await cluster.StartAsync(job.Add);
            await job.UntilAsync(1, 20 * 60);

            Assert.True(await replica.Node.DismissOccurrenceAsync(Nights.Name, job[0]));
            await cluster.DelayAsync(10);
            await cluster.AssertReportedAsync(replica, "No route.");

            Assert.True(await replica.Node.DismissOccurrenceAsync(Nights.Name, job[1]));
            await cluster.DelayAsync(10);
            await AssertNothingIsReportedAsync(cluster);

            await cluster.RollAsync(job.Add);
            await cluster.DelayAsync(30);
            await AssertNothingIsReportedAsync(cluster);
            Assert.Equal((0, 2), (cluster.Measure(Gauge), job.Starts.Count));
        });

    [Fact]
    public void A_dismissal_without_a_leader_ends_the_report_when_there_is_one() => Deployment.Run(async cluster =>
    {
        var job = new Nights(cluster) { Retry = JobRetry.Never, Fails = (_, _) => true };
        var first = await cluster.StartAsync(job.Add);
        await job.UntilAsync(0, 20 * 60);
        await cluster.StopAsync(first);
        var observer = await cluster.StartAsync(_ => { }, "Observer=true");

        Assert.Equal(1, await observer.Node.DismissUnfinishedRunsAsync(Nights.Name, RunFilter.All));
        await cluster.StartAsync(job.Add);
        await cluster.DelayAsync(30);

        await AssertNothingIsReportedAsync(cluster);
    });

    [Theory]
    [InlineData(0, false)]
    [InlineData(1, true)]
    public void After_a_pause_only_the_dismissal_of_the_failed_run_ends_its_report(int dismissed, bool staysFailed) =>
        Deployment.Run(async cluster =>
        {
            var job = new Nights(cluster) { Retry = JobRetry.Never, Fails = (_, _) => true };
            var replica = await cluster.StartAsync(job.Add);
            await job.UntilAsync(0, 60);
            await replica.Node.PauseJobAsync(Nights.Name);
            await job.UntilAsync(1, 60);
            await replica.Node.ResumeJobAsync(Nights.Name);
            await cluster.DelayAsync(10);
            Assert.Equal("0 failed, 1 missed", await job.UnfinishedAsync());

            await replica.Node.DismissOccurrenceAsync(Nights.Name, job[dismissed]);
            await cluster.DelayAsync(10);

            Assert.Equal(staysFailed, (await job.StateAsync()).Status == LeaderJobStatus.Failed);
            Assert.Equal(staysFailed, await Deployment.HealthOfAsync(replica) != "");
        });

    [Fact]
    public void A_failed_extra_run_stays_reported_if_an_earlier_occurrence_is_dismissed() =>
        Deployment.Run(async cluster =>
        {
            var job = new Nights(cluster) { Retry = JobRetry.Never };
            job.Fails = (_, time) => time != job[1];
            var replica = await cluster.StartAsync(job.Add);
            await job.UntilAsync(1, 60);
            await replica.Node.RunJobAsync(Nights.Name);
            await cluster.DelayAsync(30);

            Assert.Equal(1, await replica.Node.DismissUnfinishedRunsAsync(Nights.Name, RunFilter.All));
            await cluster.DelayAsync(10);

            await cluster.AssertReportedAsync(replica, "No route.");
        });

    [Fact]
    public void A_dismissal_does_not_hide_a_later_failure_of_its_occurrence() => Deployment.Run(async cluster =>
    {
        var job = new Nights(cluster);
        job.Fails = (_, time) => time == job[0];
        var node = (await cluster.StartAsync(job.Add)).Node;
        await job.UntilAsync(1, 60);
        await node.DismissOccurrenceAsync(Nights.Name, job[0]);

        await node.RunOccurrenceAsync(Nights.Name, job[0]);
        await cluster.DelayAsync(30);
        await cluster.RollAsync(job.Add);
        await cluster.DelayAsync(30);

        Assert.Equal("0 failed", await job.UnfinishedAsync());
    });

    [Fact]
    public void An_occurrence_that_is_still_being_attempted_cannot_be_dismissed() => Deployment.Run(async cluster =>
    {
        var job = new Nights(cluster) { Fails = (_, _) => true };
        var node = (await cluster.StartAsync(job.Add)).Node;
        await job.UntilAsync(0, 60);

        await Assert.ThrowsAsync<InvalidOperationException>(() => node.DismissOccurrenceAsync(Nights.Name, job[0]));
    });

    private static async Task AssertNothingIsReportedAsync(Deployment cluster)
    {
        await cluster.AssertHealthyAsync();
        var node = cluster.Replicas[^1].Node;
        var state = Assert.Single(await node.GetJobsAsync());
        Assert.Equal((LeaderJobStatus.Waiting, null), (state.Status, state.LastError));
        var report = await new WorkReporter(node, node.Work, new(node.Context.Clock)).CreateAsync(withRows: true);
        Assert.Empty(report.Problems);
        Assert.Equal(("Waiting", null), (Assert.Single(report.Jobs!).Status, report.Jobs![0].Error));
    }
}
