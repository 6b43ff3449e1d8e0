using AspireElection.Jobs;
using AspireElection.Tests.Jobs.Ordinary;

namespace AspireElection.Tests.Partitions.Tenants;

/// <summary>Tests how <c>GetJobsAsync</c> lists a job that runs for each tenant.</summary>
public sealed class TenantListTests
{
    [Fact]
    public void Every_node_lists_the_job_with_a_summary_of_its_tenants() => Deployment.Run(async cluster =>
    {
        var job = new Invoices(cluster, "a", "b", "c") { FailsFor = "b", SecondsFor = key => key == "c" ? 600 : 1 };
        await cluster.StartAsync(job.AddForEachTenant);
        await cluster.StartAsync(_ => { });
        await job.UntilAsync(0, 60);

        foreach (var replica in cluster.Replicas)
        {
            var state = Assert.Single(await replica.Node.GetJobsAsync());
            Assert.Equal((Invoices.Name, $"{job.Schedule}"), (state.Job, state.Schedule));
            Assert.Equal((LeaderJobStatus.Failed, "'b': No route."), (state.Status, state.LastError));
            Assert.True(state.Partitions is { Count: 3, Running: 1, Failed: 1, Unowned: 0, Sampled: 3 });
            Assert.Equal(job[0], Assert.Single(state.UnfinishedRuns).ScheduledTime);
        }
    });

    [Fact]
    public void The_entry_shows_a_pause_and_a_job_that_no_node_has_any_more() => Deployment.Run(async cluster =>
    {
        var job = new Invoices(cluster, "a");
        var node = (await cluster.StartAsync(job.AddForEachTenant)).Node;
        await cluster.DelayAsync(10);
        Assert.Equal(job[0], Assert.Single(await node.GetJobsAsync()).NextRun);

        await node.PauseJobAsync(Invoices.Name);
        Assert.True(await node.GetJobsAsync() is [{ Status: LeaderJobStatus.Paused, IsPaused: true, NextRun: null }]);

        await cluster.RollAsync(_ => { });
        await cluster.DelayAsync(30);
        Assert.Equal(LeaderJobStatus.Removed, Assert.Single(await cluster.Replicas[0].Node.GetJobsAsync()).Status);
    });

    [Fact]
    public void A_job_that_changes_its_kind_is_listed_once() => Deployment.Run(async cluster =>
    {
        var job = new Invoices(cluster, "a");
        await cluster.StartAsync(job.AddForLeader);

        await cluster.RollAsync(job.AddForEachTenant);
        await cluster.DelayAsync(20);
        Assert.NotNull(Assert.Single(await cluster.Replicas[0].Node.GetJobsAsync()).Partitions);

        await cluster.RollAsync(job.AddForLeader);
        await cluster.DelayAsync(20);
        Assert.Null(Assert.Single(await cluster.Replicas[0].Node.GetJobsAsync()).Partitions);
    });

    [Fact]
    public void A_list_reads_few_records_of_many_tenants_and_finds_the_one_that_fails() =>
        Deployment.Run(async cluster =>
        {
            var job = new Invoices(cluster, [.. Enumerable.Range(100, 80).Select(index => $"{index}")])
            {
                Schedule = JobSchedule.Once("v1"),
                FailsFor = "170",
            };
            var store = new Simulation.InterceptedStore(cluster.Store);
            await cluster.StartAsync(job.AddForEachTenant);
            var admin = await cluster.StartAsync(_ => { }, store: store);
            await cluster.DelayAsync(30);
            var reads = 0;
            store.OnRead = _ => reads++;

            var state = Assert.Single(await admin.Node.GetJobsAsync());

            Assert.True(state is { Partitions: { Count: 80, Failed: 1, Sampled: 32 }, LastError: "'170': No route." });
            Assert.InRange(reads, 1, 40);
        });
}
