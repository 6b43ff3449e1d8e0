using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Jobs.Ordinary;

/// <summary>Tests retries of unfinished occurrences, from a replica that does not have the job.</summary>
[Collection(ProcessWideListeners.Name), Suite(TestSuite.Slow)]
public sealed class RetryTests
{
    [Fact]
    public void A_retry_runs_only_the_tenants_that_list_the_time() => Deployment.Run(async cluster =>
    {
        var job = new Nights(cluster, "a", "b", "c");
        job.Fails = (key, time) => key == "b" && time == job[0];
        var admin = await StartAsync(cluster, job);
        await job.UntilAsync(2, 60);
        Assert.Equal("0 failed", await job.UnfinishedAsync("b"));
        job.Fails = (_, _) => false;

        Assert.True(await admin.RetryJobAsync(Nights.Name, job[0].ToOffset(TimeSpan.FromHours(9))));
        await cluster.DelayAsync(30);
        await cluster.RollAsync(job.Add);
        await cluster.DelayAsync(30);

        Assert.Equal((9, 9), (job.Bills.Count, job.Bills.Distinct().Count()));
        Assert.Equal("", await job.UnfinishedAsync("b"));
        Assert.Equal("1 done, 2 done, 0 done", job.Describe((await job.StateAsync("b")).LastRuns));
        Assert.False(await cluster.Replicas[0].Node.RetryJobAsync(Nights.Name, job[0]));
    });

    [Fact]
    public void A_failed_retry_gets_one_attempt_and_changes_neither_the_health_nor_a_wait() =>
        Deployment.Run(async cluster =>
        {
            var job = new Nights(cluster);
            job.Fails = (_, time) => time == job[0];
            var admin = await StartAsync(cluster, job);
            await job.UntilAsync(1, 60);
            var attempts = job.Starts.Count(start => start.Time == job[0]);

            await admin.RetryJobAsync(Nights.Name, job[0]);
            await cluster.DelayAsync(5);
            Assert.Equal(LeaderJobStatus.Running, (await job.StateAsync()).Status);
            await cluster.DelayAsync(20 * 60);

            Assert.Equal((Nights.LeaderKey, job[0], attempts + 1), job.Starts[^1]);
            Assert.Equal("0 failed", await job.UnfinishedAsync());
            Assert.Null((await job.StateAsync()).LastError);
            await cluster.AssertHealthyAsync();
            await cluster.Replicas[0].WaitForAsync(Nights.Name);
        });

    [Fact]
    public void Twenty_retries_do_not_make_a_wait_forget_the_last_success() => Deployment.Run(async cluster =>
    {
        var job = new Nights(cluster);
        await cluster.StopAsync(await cluster.StartAsync(job.Add));
        await job.UntilAsync(21, 60);
        var admin = await StartAsync(cluster, job);
        await cluster.DelayAsync(30);

        foreach (var run in (await job.StateAsync()).UnfinishedRuns)
            await admin.RetryJobAsync(Nights.Name, run.ScheduledTime!.Value);
        await cluster.DelayAsync(300);

        Assert.Equal((21, "0 missed"), (job.Bills.Count, await job.UnfinishedAsync()));
        await cluster.Replicas[0].WaitForAsync(Nights.Name);
    });

    [Theory]
    [InlineData(0, false)]
    [InlineData(1, true)]
    public void Only_the_retry_of_the_latest_occurrence_restores_the_health(int index, bool isHealthy) =>
        Deployment.Run(async cluster =>
        {
            var (job, admin) = await FailAsync(cluster, occurrences: 2);

            await admin.RetryJobAsync(Nights.Name, job[index]);
            await cluster.DelayAsync(30);

            Assert.Equal($"{1 - index} failed", await job.UnfinishedAsync());
            Assert.Equal(isHealthy, await Deployment.HealthOfAsync(cluster.Replicas[0]) == "");
        });

    [Fact]
    public void Retries_of_different_times_all_run_once_even_without_a_leader_and_during_a_pause() =>
        Deployment.Run(async cluster =>
        {
            var (job, admin) = await FailAsync(cluster, occurrences: 3);
            await admin.PauseJobAsync(Nights.Name);
            await cluster.StopAsync(cluster.Replicas[0]);

            foreach (var index in new[] { 1, 0, 2, 0 })
                Assert.True(await admin.RetryJobAsync(Nights.Name, job[index]));
            await cluster.StartAsync(job.Add);
            await cluster.DelayAsync(60);

            Assert.Equal([job[1], job[2], job[0]], job.Bills.Select(bill => bill.Time));
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_interrupted_retry_is_repeated_if_the_policy_allows(bool repeats) => Deployment.Run(async cluster =>
    {
        var (job, admin) = await FailAsync(cluster, occurrences: 2, repeats ? JobRetry.Default : JobRetry.Never);
        await job.UntilAsync(1, 30 * 60);
        await admin.RetryJobAsync(Nights.Name, job[0]);
        await cluster.DelayAsync(5);

        await cluster.StopAsync(cluster.Replicas[0]);
        await cluster.StartAsync(job.Add);
        await cluster.DelayAsync(30);

        Assert.Equal(repeats, job.Bills.Contains((Nights.LeaderKey, job[0])));
        Assert.Equal(repeats ? "" : "0 interrupted, 1 failed", await job.UnfinishedAsync());
    });

    [Fact]
    public void A_retry_that_keeps_crashing_its_node_is_given_up() => Deployment.Run(async cluster =>
    {
        var (job, admin) = await FailAsync(cluster, occurrences: 2, JobRetry.Default);
        await job.UntilAsync(1, 30 * 60);
        await cluster.StopAsync(cluster.Replicas[0]);
        job.Duration = TimeSpan.FromMinutes(10);
        job.Starts.Clear();
        await admin.RetryJobAsync(Nights.Name, job[0]);

        for (var node = 0; node < 6; node++)
        {
            var store = new InterceptedStore(cluster.Store);
            var replica = await cluster.StartAsync(job.Add, store: store);
            await cluster.DelayAsync(20);
            store.Failure = new StoreUnavailableException("Down.");
            await cluster.StopAsync(replica);
        }

        Assert.Equal(3, job.Starts.Count);
        Assert.Equal("0 interrupted", await job.UnfinishedAsync());
    });

    [Fact]
    public void A_cancel_ends_the_running_and_the_waiting_retries_and_keeps_their_entries() =>
        Deployment.Run(async cluster =>
        {
            var (job, admin) = await FailAsync(cluster, occurrences: 3);
            await admin.RetryJobAsync(Nights.Name, job[0]);
            await admin.RetryJobAsync(Nights.Name, job[1]);
            await cluster.DelayAsync(3);

            Assert.True(await admin.CancelJobAsync(Nights.Name));
            await cluster.DelayAsync(60);

            Assert.Empty(job.Bills);
            Assert.Equal("0 canceled, 1 canceled, 2 failed", await job.UnfinishedAsync());
        });

    [Fact]
    public void At_most_a_hundred_retries_wait_and_served_ones_make_room() => Deployment.Run(async cluster =>
    {
        var start = cluster.Now.AddTicks(-(cluster.Now.Ticks % TimeSpan.TicksPerMinute));
        void Add(ElectionBuilder election) => election.AddJob("sync", JobSchedule.Cron("* * * * *"), () => { });
        await cluster.StopAsync(await cluster.StartAsync(Add));
        var admin = (await cluster.StartAsync(_ => { }, "Observer=true")).Node;
        await cluster.DelayAsync(110 * 60);

        for (var minute = 1; minute <= 100; minute++)
            Assert.True(await admin.RetryJobAsync("sync", start.AddMinutes(minute)));
        await Assert.ThrowsAsync<InvalidOperationException>(() => admin.RetryJobAsync("sync", start.AddMinutes(101)));

        await cluster.StartAsync(Add);
        await cluster.DelayAsync(10);
        Assert.True(await admin.RetryJobAsync("sync", start.AddMinutes(101)));
    });

    [Fact]
    public void A_retry_needs_a_known_cron_job_and_a_past_time_that_is_unfinished() => Deployment.Run(async cluster =>
    {
        var job = new Nights(cluster);
        await cluster.StartAsync(election => job.Add(election.AddJob("export", JobSchedule.Manual, () => { })));
        await cluster.StartAsync(_ => { }, "Observer=true");
        await job.UntilAsync(0, 60);

        foreach (var node in cluster.Replicas.Select(replica => replica.Node))
        {
            await Assert.ThrowsAsync<ArgumentException>("job", () => node.RetryJobAsync("unknown", job[0]));
            await Assert.ThrowsAsync<ArgumentException>("job", () => node.RetryJobAsync("export", job[0]));
            await Assert.ThrowsAsync<ArgumentException>("scheduledTime", () => node.RetryJobAsync(Nights.Name, job[1]));
            Assert.False(await node.RetryJobAsync(Nights.Name, job[0]));
            Assert.False(await node.RetryJobAsync(Nights.Name, DateTimeOffset.MinValue));
        }
    });

    /// <summary>Lets the first occurrences fail, and then fixes the cause.</summary>
    private static async Task<(Nights Job, ILeaderElection Admin)> FailAsync(
        Deployment cluster, int occurrences, JobRetry? retry = null)
    {
        var job = new Nights(cluster) { Retry = retry ?? JobRetry.Never, Fails = (_, _) => true };
        var admin = await StartAsync(cluster, job);
        await job.UntilAsync(occurrences - 1, 60);
        job.Fails = (_, _) => false;
        return (job, admin);
    }

    private static async Task<ILeaderElection> StartAsync(Deployment cluster, Nights job)
    {
        await cluster.StartAsync(job.Add);
        return (await cluster.StartAsync(_ => { }, "Observer=true")).Node;
    }
}
