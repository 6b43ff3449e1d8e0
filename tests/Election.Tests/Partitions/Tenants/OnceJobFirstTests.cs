using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Jobs;
using AspireElection.Tests.Jobs.Ordinary;

namespace AspireElection.Tests.Partitions.Tenants;

/// <summary>Tests that partitioned work waits for the run-once jobs of its build.</summary>
public sealed class OnceJobFirstTests
{
    [Fact]
    public void An_occurrence_that_passes_during_the_Once_job_runs_after_it_on_every_node() =>
        Deployment.Run(async cluster =>
        {
            var job = new Invoices(cluster, "a", "b");
            var build = Build(job, JobSchedule.Once("v1"), token => cluster.DelayAsync(300, token));
            await cluster.StartAsync(build);
            var follower = await cluster.StartAsync(build);

            await cluster.DelayAsync(295);
            Assert.Equal(0, job.Started);
            Assert.Contains(
                "'invoices' has not started, because the Once job 'convert' has not ended",
                await Deployment.HealthOfAsync(follower),
                StringComparison.Ordinal);

            await cluster.DelayAsync(20);
            Assert.Equal(("a0 b0", ""), (job.Bills, await Deployment.HealthOfAsync(follower)));
        });

    [Fact]
    public void The_old_build_keeps_the_tenants_until_a_leader_has_the_new_version() => Deployment.Run(async cluster =>
    {
        var job = new Invoices(cluster, "a", "b");
        var old = await cluster.StartAsync(Build(job, JobSchedule.Once("v1"), _ => Task.CompletedTask));
        await cluster.DelayAsync(10);
        var next = await cluster.StartAsync(Build(job, JobSchedule.Once("v2"), token => cluster.DelayAsync(60, token)));
        await job.UntilAsync(0, 100);
        Assert.Equal(("a0 b0", ""), (job.Bills, await Deployment.HealthOfAsync(next)));

        await job.UntilAsync(1, -20);
        await cluster.StopAsync(old);
        await job.UntilAsync(1, 35);
        Assert.Equal("a0 b0", job.Bills);
        await job.UntilAsync(1, 50);
        Assert.Equal("a0 b0 a1 b1", job.Bills);
    });

    [Theory]
    [InlineData("fails")]
    [InlineData("runs in the background")]
    [InlineData("is canceled")]
    [InlineData("is disabled")]
    [InlineData("is skipped")]
    public void Tenants_do_not_wait_for_a_Once_job_that_holds_back_no_leader_work(string manner) =>
        Deployment.Run(async cluster =>
        {
            var job = new Invoices(cluster, "a");
            var schedule = JobSchedule.Once("v1");
            var once = new TestJob(
                "convert", manner == "runs in the background" ? schedule.InBackground() : schedule, ConvertAsync);
            var replica = await cluster.StartAsync(
                election => job.AddForEachTenant(election.AddLeaderJob(_ => once)),
                $"Jobs:convert:Enabled={manner != "is disabled"}");
            await cluster.DelayAsync(10);
            if (manner == "is canceled")
                await replica.Node.CancelJobAsync("convert");

            await job.UntilAsync(0, 5);

            Assert.Equal("a0", job.Bills);

            async Task<JobOutcome> ConvertAsync(JobContext context, CancellationToken token)
            {
                await cluster.DelayAsync(manner is "fails" or "is skipped" ? 5 : 1000, token);
                return manner == "fails" ? throw new IOException("No route.") : JobOutcome.Skipped("no tariffs");
            }
        });

    [Fact]
    public void After_a_restart_the_tenants_wait_for_the_new_attempt_of_a_failed_Once_job() =>
        Deployment.Run(async cluster =>
        {
            var job = new Invoices(cluster, "a");
            var failed = await cluster.StartAsync(Build(job, JobSchedule.Once("v1"), _ => throw new IOException()));
            await cluster.DelayAsync(10);
            await cluster.StopAsync(failed);

            await cluster.StartAsync(Build(job, JobSchedule.Once("v1"), token => cluster.DelayAsync(200, token)));
            await cluster.DelayAsync(195);
            Assert.Equal(0, job.Started);
            await cluster.DelayAsync(15);
            Assert.Equal("a0", job.Bills);
        });

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public void In_a_test_a_service_waits_only_if_a_leader_runs_the_Once_job(bool leads, int starts)
    {
        var cluster = new Cluster();
        var test = cluster.UseTestElection();
        cluster.Run(async () =>
        {
            var converted = new TaskCompletionSource();
            var replica = await cluster.StartAsync("a", election => election
                .AddLeaderJob("convert", JobSchedule.Once("v1"), (_, token) => converted.Task.WaitAsync(token))
                .AddPartitionedService<Cluster.Relay>(1));
            await (leads ? test.LeadAsync(replica.Node) : Task.CompletedTask);

            await test.AssignPartitionAsync(replica.Node, nameof(Cluster.Relay), "0");

            Assert.Equal(starts, cluster.Starts);
            converted.SetResult();
            await cluster.UntilCountsAsync(1);
        });
    }

    private static Action<ElectionBuilder> Build(
        Invoices job, JobSchedule once, Func<CancellationToken, Task> convert) =>
        election => job.AddForEachTenant(election.AddLeaderJob("convert", once, (_, token) => convert(token)));
}
