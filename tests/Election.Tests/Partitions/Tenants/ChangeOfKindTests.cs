using AspireElection.Hosting;
using AspireElection.Tests.Jobs.Ordinary;

namespace AspireElection.Tests.Partitions.Tenants;

/// <summary>Tests releases that move a job from the leader to partitions, or back.</summary>
public sealed class ChangeOfKindTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void While_both_builds_run_the_kind_of_the_leaders_build_serves_each_occurrence(bool startsOnLeader) =>
        Deployment.Run(async cluster =>
        {
            var job = new Invoices(cluster, "a", "b");
            var old = await cluster.StartAsync(Build(job, startsOnLeader));
            await cluster.DelayAsync(10);
            var next = await cluster.StartAsync(Build(job, !startsOnLeader));
            await job.UntilAsync(0, 60);
            Assert.Equal("", await Deployment.HealthOfAsync(next));

            await cluster.StopAsync(old);
            await job.UntilAsync(1, 60);

            Assert.Equal("a0 b0 a1 b1", job.Bills);
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_rollback_does_not_catch_up_what_the_other_kind_has_served(bool startsOnLeader) =>
        Deployment.Run(async cluster =>
        {
            var job = new Invoices(cluster, "a", "b");
            await cluster.StartAsync(Build(job, startsOnLeader));
            await cluster.DelayAsync(10);
            await cluster.RollAsync(Build(job, !startsOnLeader));
            await job.UntilAsync(1, 60);

            await cluster.RollAsync(Build(job, startsOnLeader));
            await cluster.DelayAsync(1000);

            Assert.Equal("a0 b0 a1 b1", job.Bills);
            Assert.Equal("", await job.UnfinishedAsync(startsOnLeader ? null : "a"));
            Assert.Equal("", await Deployment.HealthOfAsync(cluster.Replicas[0]));
        });

    [Theory]
    [InlineData(true, -5)]
    [InlineData(false, -5)]
    [InlineData(true, 5)]
    [InlineData(false, 5)]
    public void An_occurrence_that_the_old_kind_has_not_finished_is_served_by_the_new_one(
        bool startsOnLeader, int stoppedAt) => Deployment.Run(async cluster =>
    {
        var job = new Invoices(cluster, "a", "b") { SecondsFor = _ => 30 };
        var old = await cluster.StartAsync(Build(job, startsOnLeader));
        await job.UntilAsync(0, stoppedAt);
        await cluster.StopAsync(old);
        await job.UntilAsync(0, 30);

        await cluster.StartAsync(Build(job, !startsOnLeader));
        await cluster.DelayAsync(60);
        job.Tenants = ["a", "b", "c"];
        await cluster.DelayAsync(60);

        Assert.Equal("a0 b0", job.Bills);
    });

    [Fact]
    public void The_leader_lists_an_occurrence_that_only_some_tenants_have_finished() => Deployment.Run(async cluster =>
    {
        var job = new Invoices(cluster, "a", "b") { SecondsFor = tenant => tenant == "a" ? 1 : 100 };
        await cluster.StartAsync(job.AddForEachTenant);
        await job.UntilAsync(0, 5);

        await cluster.RollAsync(job.AddForLeader);
        await cluster.DelayAsync(200);

        Assert.Equal(("a0", "0 missed"), (job.Bills, await job.UnfinishedAsync(null)));
    });

    [Fact]
    public void Partitions_yield_when_a_build_with_the_leaders_job_leads_and_resume_afterwards() =>
        Deployment.Run(async cluster =>
        {
            var job = new Invoices(cluster, "a", "b");
            var partitioned = await cluster.StartAsync(job.AddForEachTenant);
            var other = await cluster.StartAsync(job.AddForLeader);
            await job.UntilAsync(0, 10);

            await partitioned.Node.ResignAsync();
            await job.UntilAsync(1, 10);
            Assert.True(other.Node.IsLeader);
            var health = await Deployment.HealthOfAsync(partitioned);
            Assert.Contains("is not partitioned", health, StringComparison.Ordinal);
            await cluster.StopAsync(other);
            await job.UntilAsync(2, 10);

            Assert.Equal("a0 b0 a1 b1 a2 b2", job.Bills);
        });

    private static Action<ElectionBuilder> Build(Invoices job, bool isOnLeader) =>
        isOnLeader ? job.AddForLeader : job.AddForEachTenant;
}
