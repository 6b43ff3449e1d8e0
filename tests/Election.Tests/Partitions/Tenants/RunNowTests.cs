using AspireElection.Tests.Jobs.Ordinary;

namespace AspireElection.Tests.Partitions.Tenants;

/// <summary>Tests which tenants a run request covers while an occurrence is unfinished.</summary>
public sealed class RunNowTests
{
    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public void Only_the_failed_tenant_runs_and_a_second_request_is_an_extra_run_for_all(
        bool hasFixedCount, bool isSentByObserver) => Deployment.Run(async cluster =>
    {
        var job = new Invoices(cluster, "a", "b", "c") { FailsFor = "b" };
        var worker = await cluster.StartAsync(hasFixedCount ? job.AddWithFixedCount : job.AddForEachTenant);
        var caller = isSentByObserver ? await cluster.StartAsync(_ => { }, "Observer=true") : worker;
        await job.UntilAsync(0, 300);

        job.FailsFor = null;
        await caller.Node.RunJobAsync(Invoices.Name);
        await cluster.DelayAsync(5);
        Assert.Equal("a0 b0 c0", job.Bills);

        await caller.Node.RunJobAsync(Invoices.Name);
        await cluster.DelayAsync(5);
        Assert.Equal("a0 b0 c0 a+ b+ c+", job.Bills);
    });

    [Fact]
    public void Tenants_that_are_running_or_waiting_for_a_slot_are_billed_once() => Deployment.Run(async cluster =>
    {
        var job = new Invoices(cluster, "a", "b", "c") { SecondsFor = _ => 10, MaxConcurrentRuns = 1 };
        var worker = await cluster.StartAsync(job.AddForEachTenant);
        await job.UntilAsync(0, 15);

        await worker.Node.RunJobAsync(Invoices.Name);
        await cluster.DelayAsync(90);
        await cluster.RollAsync(job.AddForEachTenant);
        await cluster.DelayAsync(60);

        Assert.Equal("a0 b0 c0", job.Bills);
    });

    [Fact]
    public void A_tenant_that_was_added_after_the_occurrence_is_not_part_of_its_repair() =>
        Deployment.Run(async cluster =>
        {
            var job = new Invoices(cluster, "a", "b") { FailsFor = "b" };
            var worker = await cluster.StartAsync(job.AddForEachTenant);
            await job.UntilAsync(0, 10);
            job.Tenants = ["a", "b", "c"];
            await job.UntilAsync(0, 300);

            job.FailsFor = null;
            await worker.Node.RunJobAsync(Invoices.Name);
            await cluster.DelayAsync(5);

            Assert.Equal("a0 b0", job.Bills);
        });

    [Fact]
    public void A_failure_of_an_earlier_occurrence_does_not_limit_the_request() => Deployment.Run(async cluster =>
    {
        var job = new Invoices(cluster, "a", "b") { FailsFor = "b" };
        var worker = await cluster.StartAsync(job.AddForEachTenant);
        await job.UntilAsync(1, -0.5);
        job.FailsFor = null;
        await job.UntilAsync(1, 10);

        await worker.Node.RunJobAsync(Invoices.Name);
        await cluster.DelayAsync(5);

        Assert.Equal("a0 a1 b1 a+ b+", job.Bills);
    });
}
