using AspireElection.Jobs;
using AspireElection.Tests.Jobs.Ordinary;

namespace AspireElection.Tests.Partitions.Tenants;

/// <summary>Tests a key that the key source removes, and lists again later.</summary>
public sealed class ReturningKeyTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_occurrence_of_its_absence_is_missed_and_can_be_retried(bool restarts) =>
        Deployment.Run(async cluster =>
        {
            var job = new Invoices(cluster, "a", "b");
            await cluster.StartAsync(job.AddForEachTenant);
            await job.UntilAsync(0, -30);
            job.Tenants = ["a"];
            await job.UntilAsync(0, 1200);

            if (restarts)
                await cluster.StopAsync(cluster.Replicas[0]);
            job.Tenants = ["a", "b"];
            var worker = restarts ? await cluster.StartAsync(job.AddForEachTenant) : cluster.Replicas[0];
            await cluster.DelayAsync(1000);

            Assert.Equal(("a0", "0 missed"), (job.Bills, await job.UnfinishedAsync("b")));
            Assert.Equal("", await Deployment.HealthOfAsync(worker));
            Assert.True(await worker.Node.RetryJobAsync(Invoices.Name, job[0]));
            await job.UntilAsync(1, 5);
            Assert.Equal("a0 b0 a1 b1", job.Bills);
        });

    [Fact]
    public void A_key_that_has_returned_still_catches_up_after_downtime() => Deployment.Run(async cluster =>
    {
        var job = new Invoices(cluster, "a");
        var worker = await cluster.StartAsync(job.AddForEachTenant);
        await cluster.DelayAsync(10);
        job.Tenants = [];
        await cluster.DelayAsync(15);
        job.Tenants = ["a"];
        await cluster.DelayAsync(15);
        await cluster.StopAsync(worker);
        await job.UntilAsync(0, 600);

        await cluster.StartAsync(job.AddForEachTenant);
        await cluster.DelayAsync(15);

        Assert.Equal("a0", job.Bills);
    });

    [Fact]
    public void A_run_that_the_removal_has_interrupted_continues_if_no_occurrence_has_passed() =>
        Deployment.Run(async cluster =>
        {
            var job = new Invoices(cluster, "a") { SecondsFor = _ => 60 };
            await cluster.StartAsync(job.AddForEachTenant);
            await job.UntilAsync(0, 5);
            job.Tenants = [];
            await cluster.DelayAsync(100);

            job.Tenants = ["a"];
            await cluster.DelayAsync(100);

            Assert.Equal(("a0", 2), (job.Bills, job.Started));
        });

    [Fact]
    public void A_periodic_job_runs_immediately_as_for_a_new_key() => Deployment.Run(async cluster =>
    {
        var job = new Invoices(cluster, "a") { Schedule = JobSchedule.Every(TimeSpan.FromMinutes(5)) };
        await cluster.StartAsync(job.AddForEachTenant);
        await cluster.DelayAsync(10);
        job.Tenants = [];
        await cluster.DelayAsync(400);

        job.Tenants = ["a"];
        await cluster.DelayAsync(15);

        Assert.Equal(2, job.Started);
    });
}
