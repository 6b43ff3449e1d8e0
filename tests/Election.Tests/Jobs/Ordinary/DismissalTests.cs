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

    [Fact]
    public void The_latest_occurrence_stays_dismissed_under_the_next_leader_and_the_job_stays_unhealthy() =>
        Deployment.Run(async cluster =>
        {
            var job = new Nights(cluster) { Retry = JobRetry.Never, Fails = (_, _) => true };
            var node = (await cluster.StartAsync(job.Add)).Node;
            await job.UntilAsync(0, 60);

            Assert.True(await node.DismissOccurrenceAsync(Nights.Name, job[0]));
            await cluster.DelayAsync(10);
            await cluster.RollAsync(job.Add);
            await cluster.DelayAsync(30);

            Assert.Equal(("", 1), (await job.UnfinishedAsync(), job.Starts.Count));
            Assert.Contains("No route.", await Deployment.HealthOfAsync(cluster.Replicas[0]), StringComparison.Ordinal);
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
}
