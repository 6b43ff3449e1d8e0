using AspireElection.Jobs;
using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Jobs.Ordinary;

/// <summary>Commands and waits while a deployment is still starting its work.</summary>
public sealed class StartingWorkTests
{
    [Fact]
    public void A_run_once_job_behind_a_running_one_can_be_canceled_and_requested() => Deployment.Run(async cluster =>
    {
        var purge = new Billing(cluster, JobSchedule.Once("v1"));
        var replica = await cluster.StartAsync(election => purge.Add(
            election.AddLeaderJob("copy", JobSchedule.Once("v1"), (_, token) => cluster.DelayAsync(30, token))));

        Assert.True(await replica.Node.CancelJobAsync("bill"));
        await cluster.DelayAsync(60);
        Assert.Empty(purge.Starts);

        await replica.Node.RunJobAsync("bill");
        await cluster.DelayAsync(5);
        Assert.Equal(["canceled", "done"], (await purge.StateAsync()).LastRuns.Select(run => run.Outcome));
    });

    [Fact]
    public void A_cancel_includes_the_tenants_of_a_run_once_job_without_a_slot() => Deployment.Run(async cluster =>
    {
        var job = new Billing(cluster, JobSchedule.Once("v1"), "a", "b", "c") { Manner = "waits" };
        var replica = await cluster.StartAsync(job.Add);
        await cluster.DelayAsync(30);

        Assert.True(await replica.Node.CancelJobAsync("bill"));
        await cluster.DelayAsync(30);

        Assert.Single(job.Starts);
    });

    [Fact]
    public void A_canceled_wait_leaves_its_request_to_the_next_wait() => Deployment.Run(async cluster =>
    {
        var job = new Billing(cluster, JobSchedule.Every(TimeSpan.FromHours(1)));
        var node = (await cluster.StartAsync(job.Add)).Node;
        await node.WaitForJobAsync("bill");
        job.Manner = "waits";
        await node.RunJobAsync("bill");

        for (var wait = 0; wait < 2; wait++)
        {
            using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(5), Poll.Clock);
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => node.WaitForJobAsync("bill", limit.Token));
        }
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_started_replica_succeeds_the_leader_ahead_of_a_waiting_one(bool ordersByPriority) =>
        Deployment.Run(async cluster =>
        {
            var job = new Billing(cluster, JobSchedule.Every(TimeSpan.FromHours(1))) { Manner = "waits" };
            var leader = await cluster.StartAsync(job.Add);
            cluster.StartWaiting(job.Add, "bill");
            var started = await cluster.StartAsync(job.Add, store: ordersByPriority ? null : new LastInQueue(cluster));
            await cluster.DelayAsync(30);

            await cluster.StopAsync(leader);
            await cluster.DelayAsync(1);

            Assert.True(started.Node.IsLeader);
        });

    [Fact]
    public void A_waiting_replica_that_is_alone_leads_and_is_not_preempted() => Deployment.Run(async cluster =>
    {
        var job = new Billing(cluster, JobSchedule.Every(TimeSpan.FromHours(1))) { Manner = "waits" };
        var (waiting, _) = cluster.StartWaiting(job.Add, "bill");
        await cluster.DelayAsync(0.1);
        Assert.True(waiting.Node.IsLeader);

        await cluster.StartAsync(job.Add);
        await cluster.DelayAsync(120);

        Assert.True(waiting.Node.IsLeader);
        Assert.Single(job.Starts);
    });

    /// <summary>Queues behind all other candidates, as a late one does in a store that ignores priorities.</summary>
    private sealed class LastInQueue(Deployment cluster) : AspireElection.Stores.DelegatingStore("memory")
    {
        public override string Promise => "one leader at a time";

        public override ValueTask<Grant> AcquireAsync(Candidacy candidacy, CancellationToken cancellationToken) =>
            base.AcquireAsync(
                new(candidacy.Election, candidacy.Id, candidacy.LeaseDuration, int.MinValue), cancellationToken);

        public override ValueTask DisposeAsync() => default;

        protected override Task<IElectionStore> OpenAsync(CancellationToken cancellationToken) =>
            Task.FromResult<IElectionStore>(cluster.Store);
    }
}
