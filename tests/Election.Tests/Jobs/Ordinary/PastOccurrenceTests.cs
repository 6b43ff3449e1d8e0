using AspireElection.Jobs;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Partitions.Tenants;
using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Jobs.Ordinary;

/// <summary>Tests runs of any past occurrence, mostly from a replica that does not have the job.</summary>
public sealed class PastOccurrenceTests
{
    [Fact]
    public void Occurrences_that_have_succeeded_or_precede_the_job_run_once_in_order() =>
        Deployment.Run(async cluster =>
        {
            var job = new Nights(cluster);
            var admin = await StartAsync(cluster, job);
            await job.UntilAsync(0, 60);

            await admin.RunOccurrenceAsync(Nights.Name, job[-500].ToOffset(TimeSpan.FromHours(9)));
            await admin.RunOccurrenceAsync(Nights.Name, job[0]);
            await cluster.DelayAsync(40);
            await cluster.RollAsync(job.Add);
            await job.UntilAsync(1, 60);

            Assert.Equal([job[0], job[-500], job[0], job[1]], job.Starts.Select(start => start.Time));
            Assert.False(await cluster.Replicas[0].Node.RetryJobAsync(Nights.Name, job[0]));
        });

    [Fact]
    public void An_occurrence_runs_for_one_key_or_for_those_that_are_listed_at_the_time() =>
        Deployment.Run(async cluster =>
        {
            var job = new Invoices(cluster, "a", "b");
            var node = (await cluster.StartAsync(job.AddForEachTenant)).Node;
            await job.UntilAsync(0, 60);

            // The key source has this key, but the plan does not have it yet.
            job.Tenants = ["a", "b", "c"];
            await node.RunOccurrenceAsync(Invoices.Name, job[-3]);
            await node.RunOccurrenceAsync(Invoices.Name, job[-2]);
            await node.RunOccurrenceAsync(Invoices.Name, job[-1], "b");
            job.Tenants = ["a", "b", "c", "d"];
            await cluster.DelayAsync(100);
            await cluster.RollAsync(job.AddForEachTenant);
            await cluster.DelayAsync(100);

            Assert.Equal("a-3 b-3 c-3 a-2 b-2 c-2 b-1 a0 b0", job.Bills);
        });

    [Fact]
    public void A_failure_is_listed_even_after_an_earlier_success_and_leaves_the_health_alone() =>
        Deployment.Run(async cluster =>
        {
            var job = new Nights(cluster);
            var admin = await StartAsync(cluster, job);
            await job.UntilAsync(0, 60);
            job.Fails = (_, _) => true;

            await admin.RunOccurrenceAsync(Nights.Name, job[0]);
            await cluster.DelayAsync(600);

            Assert.Equal((2, "0 failed"), (job.Starts.Count, await job.UnfinishedAsync()));
            Assert.Equal("", await Deployment.HealthOfAsync(cluster.Replicas[0]));
        });

    [Fact]
    public void The_latest_occurrence_continues_its_failed_run_once_and_restores_the_health() =>
        Deployment.Run(async cluster =>
        {
            var job = new Nights(cluster) { Retry = JobRetry.Never, Fails = (_, _) => true };
            var admin = await StartAsync(cluster, job);
            await job.UntilAsync(0, 60);
            job.Fails = (_, _) => false;

            await admin.RunOccurrenceAsync(Nights.Name, job[0]);
            await cluster.DelayAsync(100);

            Assert.Equal([1, 2], job.Starts.Select(start => start.Attempt));
            Assert.Equal(("", ""), (await job.UnfinishedAsync(), await Deployment.HealthOfAsync(cluster.Replicas[0])));
        });

    [Fact]
    public void An_occurrence_of_a_pause_that_has_run_is_not_missed_after_the_resume() =>
        Deployment.Run(async cluster =>
        {
            var job = new Nights(cluster);
            var admin = await StartAsync(cluster, job);
            await admin.PauseJobAsync(Nights.Name);
            await job.UntilAsync(2, 60);

            await admin.RunOccurrenceAsync(Nights.Name, job[1]);
            await cluster.DelayAsync(30);
            await admin.ResumeJobAsync(Nights.Name);
            await job.UntilAsync(3, 60);

            Assert.Equal([job[1], job[3]], job.Starts.Select(start => start.Time));
            Assert.Equal("0 missed, 2 missed", await job.UnfinishedAsync());
        });

    [Theory]
    [InlineData(true, 3, "")]
    [InlineData(false, 2, "-1 interrupted")]
    public void A_second_run_of_an_occurrence_that_crashes_is_repeated_if_the_policy_allows(
        bool repeats, int starts, string unfinished) => Deployment.Run(async cluster =>
    {
        var job = new Nights(cluster) { Retry = repeats ? JobRetry.Default : JobRetry.Never };
        var store = new InterceptedStore(cluster.Store);
        var replica = await cluster.StartAsync(job.Add, store: store);
        await job.UntilAsync(0, 60);
        await replica.Node.RunOccurrenceAsync(Nights.Name, job[-1]);
        await cluster.DelayAsync(20);
        await replica.Node.RunOccurrenceAsync(Nights.Name, job[-1]);
        await cluster.DelayAsync(3);

        store.Failure = new StoreUnavailableException("Down.");
        await cluster.StopAsync(replica);
        await cluster.StartAsync(job.Add);
        await cluster.DelayAsync(100);

        Assert.Equal(starts, job.Starts.Count(start => start.Time == job[-1]));
        Assert.Equal(unfinished, await job.UnfinishedAsync());
    });

    [Fact]
    public void A_cancel_ends_the_running_and_the_waiting_occurrences() => Deployment.Run(async cluster =>
    {
        var job = new Nights(cluster);
        var admin = await StartAsync(cluster, job);
        await admin.RunOccurrenceAsync(Nights.Name, job[-2]);
        await admin.RunOccurrenceAsync(Nights.Name, job[-1]);
        await cluster.DelayAsync(3);

        Assert.True(await admin.CancelJobAsync(Nights.Name));
        await job.UntilAsync(0, 60);

        Assert.Equal([job[0]], job.Bills.Select(bill => bill.Time));
        Assert.Equal("-2 canceled", await job.UnfinishedAsync());
    });

    [Fact]
    public void Only_100_occurrences_can_wait_and_those_that_have_run_make_room() => Deployment.Run(async cluster =>
    {
        var job = new Nights(cluster) { Duration = TimeSpan.FromSeconds(1) };
        var admin = await StartAsync(cluster, job);
        await cluster.DelayAsync(5);
        await cluster.StopAsync(cluster.Replicas[0]);
        for (var index = -100; index < 0; index++)
            await admin.RunOccurrenceAsync(Nights.Name, job[index]);

        await Assert.ThrowsAsync<InvalidOperationException>(() => admin.RunOccurrenceAsync(Nights.Name, job[-101]));
        await cluster.StartAsync(job.Add);
        await job.UntilAsync(0, 100);
        await admin.RunOccurrenceAsync(Nights.Name, job[-101]);
        await cluster.DelayAsync(10);

        Assert.Equal((102, 102), (job.Bills.Count, job.Bills.Distinct().Count()));
    });

    [Fact]
    public void A_request_needs_a_cron_job_a_past_occurrence_and_a_known_key() => Deployment.Run(async cluster =>
    {
        var job = new Nights(cluster);
        await cluster.StartAsync(election => job.Add(election.AddJob("export", JobSchedule.Manual, () => { })));
        await cluster.StartAsync(_ => { }, "Observer=true");
        await job.UntilAsync(0, 60);
        DateTimeOffset[] wrong = [job[1], job[0].AddMinutes(-1), job[0].AddTicks(1), DateTimeOffset.MinValue];

        foreach (var node in cluster.Replicas.Select(replica => replica.Node))
        {
            await Assert.ThrowsAsync<ArgumentException>("job", () => node.RunOccurrenceAsync("unknown", job[0]));
            await Assert.ThrowsAsync<ArgumentException>("job", () => node.RunOccurrenceAsync("export", job[0]));
            await Assert.ThrowsAsync<ArgumentException>("key", () => node.RunOccurrenceAsync(Nights.Name, job[0], "a"));
            foreach (var time in wrong)
            {
                await Assert.ThrowsAsync<ArgumentException>(
                    "scheduledTime", () => node.RunOccurrenceAsync(Nights.Name, time));
            }
        }

        await cluster.DelayAsync(30);
        Assert.Single(job.Starts);
    });

    private static async Task<ILeaderElection> StartAsync(Deployment cluster, Nights job)
    {
        await cluster.StartAsync(job.Add);
        return (await cluster.StartAsync(_ => { }, "Observer=true")).Node;
    }
}
