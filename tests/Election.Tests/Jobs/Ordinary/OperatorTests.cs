using AspireElection.Jobs;
using AspireElection.Tests.Hosting;

namespace AspireElection.Tests.Jobs.Ordinary;

/// <summary>Tests canceling a run and running one partition, from a replica that does not have the job.</summary>
[Collection(ProcessWideListeners.Name), Suite(TestSuite.Slow)]
public sealed class OperatorTests
{
    public static MatrixTheoryData<string, string> Runs =>
        new(["once", "nightly", "manual", "nightly tenants", "manual tenants"], ["waits", "returns", "fails"]);

    [Theory]
    [MemberData(nameof(Runs))]
    public void A_canceled_run_ends_within_two_seconds_and_only_a_request_starts_it_again(string kind, string manner) =>
        Deployment.Run(async cluster =>
        {
            var schedule = kind == "once" ? JobSchedule.Once("v1")
                : kind.Contains("manual") ? JobSchedule.Manual
                : JobSchedule.Cron(cluster.DailyIn(2));
            var job = new Billing(cluster, schedule, kind.Contains("tenants") ? ["a", "b", "c"] : []);
            job.Manner = manner;
            var (worker, admin) = await StartAsync(cluster, job);
            await (schedule.IsManual ? admin.RunJobAsync("bill") : Task.CompletedTask);
            await cluster.DelayAsync(150);

            Assert.True(await admin.CancelJobAsync("bill"));
            await cluster.DelayAsync(2);

            Assert.Equal(0, job.Running);
            Assert.Equal("canceled", (await job.StateAsync()).LastRuns[^1].Outcome);
            Assert.Contains(worker.Log, line => line.Contains("was canceled by a caller on node-2"));
            Assert.False(await admin.CancelJobAsync("bill"));

            job.Starts.Clear();
            await cluster.StopAsync(worker);
            await cluster.StartAsync(job.Add);
            await cluster.DelayAsync(20 * 60);
            Assert.Empty(job.Starts);
            Assert.Equal(LeaderJobStatus.Waiting, (await job.StateAsync()).Status);
            await cluster.AssertHealthyAsync();

            job.Manner = "succeeds";
            await admin.RunJobAsync("bill");
            await cluster.DelayAsync(2);
            Assert.Equal("done", (await job.StateAsync()).LastRuns[^1].Outcome);
        });

    [Fact]
    public void A_run_that_is_canceled_while_no_node_leads_is_not_repeated() => Deployment.Run(async cluster =>
    {
        var job = new Billing(cluster, JobSchedule.Once("v1")) { Manner = "waits" };
        var (worker, admin) = await StartAsync(cluster, job);
        await cluster.StopAsync(worker);

        Assert.True(await admin.CancelJobAsync("bill"));
        await cluster.StartAsync(job.Add);
        await cluster.DelayAsync(60);

        Assert.Single(job.Starts);
    });

    [Fact]
    public void A_canceled_request_does_not_drop_the_night_of_a_partition_that_had_no_owner() =>
        Deployment.Run(async cluster =>
        {
            var job = new Billing(cluster, JobSchedule.Cron(cluster.DailyIn(3)), "a", "b") { Manner = "waits" };
            var (worker, admin) = await StartAsync(cluster, job);
            await admin.RunJobAsync("bill");
            await job.UntilStartsAsync(1);
            await cluster.StopAsync(worker);
            await admin.CancelJobAsync("bill");
            await cluster.DelayAsync(300);

            job.Starts.Clear();
            job.Manner = "succeeds";
            await cluster.StartAsync(job.Add);
            await cluster.DelayAsync(30);

            Assert.Equal(2, job.Starts.Count);
        });

    [Fact]
    public void Requests_for_two_keys_run_only_those_and_only_once() => Deployment.Run(async cluster =>
    {
        var job = new Billing(cluster, JobSchedule.Manual, "", "north/east", "south");
        var (_, admin) = await StartAsync(cluster, job);

        await admin.RunPartitionAsync("bill", "");
        await admin.RunPartitionAsync("bill", "north/east");
        await Assert.ThrowsAsync<ArgumentException>("key", () => admin.RunPartitionAsync("bill", "South"));
        await cluster.DelayAsync(2);
        Assert.Equal(2, job.Starts.Count);
        await cluster.RollAsync(job.Add);
        await cluster.DelayAsync(30);

        Assert.Equal(["", "north/east"], job.Starts.Select(run => run.Partition!.Key).Order());
    });

    [Fact]
    public void At_most_a_hundred_keys_wait_and_none_of_them_is_lost() => Deployment.Run(async cluster =>
    {
        string[] tenants = [.. Enumerable.Range(0, 101).Select(number => $"t{number}")];
        var job = new Billing(cluster, JobSchedule.Manual, tenants);
        var (worker, admin) = await StartAsync(cluster, job);
        await cluster.StopAsync(worker);

        foreach (var tenant in tenants[1..])
            await admin.RunPartitionAsync("bill", tenant);
        await Assert.ThrowsAsync<InvalidOperationException>(() => admin.RunPartitionAsync("bill", tenants[0]));
        await cluster.StartAsync(job.Add);
        await job.UntilStartsAsync(100);
        await admin.RunPartitionAsync("bill", tenants[0]);
        await cluster.DelayAsync(10);

        Assert.Equal(tenants.Order(), job.Starts.Select(run => run.Partition!.Key).Order());
    });

    private static async Task<(Replica Worker, ILeaderElection Admin)> StartAsync(Deployment cluster, Billing job)
    {
        var nodes = (await cluster.StartAsync(job.Add), (await cluster.StartAsync(_ => { }, "Observer=true")).Node);
        await cluster.DelayAsync(10);
        return nodes;
    }
}
