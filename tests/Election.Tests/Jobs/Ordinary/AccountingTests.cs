using AspireElection.Jobs;
using AspireElection.Tests.Diagnostics;

namespace AspireElection.Tests.Jobs.Ordinary;

/// <summary>Tests that an occurrence either runs or is recorded, through downtime, pauses and cancels.</summary>
[Collection(ProcessWideListeners.Name), Suite(TestSuite.Slow)]
public sealed class AccountingTests
{
    private static readonly string[] s_tenants = ["a", "b", "c", "d"];

    [Fact]
    public void Downtime_is_caught_up_once_and_the_rest_is_one_missed_entry_and_one_warning() =>
        Deployment.Run(async cluster =>
        {
            var job = new Nights(cluster);
            var missed = 0.0;
            using var meters = Metrics.Listen((name, value, tags) =>
                missed += name == "election.job.runs" && tags.ContainsValue("missed") ? value : 0);
            await cluster.StopAsync(await cluster.StartAsync(job.Add));
            await job.UntilAsync(25, 60);

            var replica = await cluster.StartAsync(job.Add);
            await cluster.DelayAsync(30);

            var state = await job.StateAsync();
            Assert.Equal([(Nights.LeaderKey, job[25])], job.Bills);
            Assert.Equal("24 missed, 25 done", job.Describe(state.LastRuns));
            Assert.Equal((25, 25), (state.LastRuns[0].MissedCount, missed));
            Assert.Equal(
                Enumerable.Range(5, 20).Select(index => job[index]),
                state.UnfinishedRuns.Select(run => run.ScheduledTime!.Value));
            Assert.Single(replica.Log, line => line.Contains("missed 25 of its runs"));
            await cluster.AssertHealthyAsync();
        });

    [Fact]
    public void An_interrupted_run_that_the_next_occurrence_replaces_is_missed() => Deployment.Run(async cluster =>
    {
        var job = new Nights(cluster);
        var old = await cluster.StartAsync(job.Add);
        await job.UntilAsync(0, 5);
        await cluster.StopAsync(old);
        await job.UntilAsync(1, 5);

        await cluster.StartAsync(job.Add);
        await cluster.DelayAsync(30);

        Assert.Equal("0 interrupted, 0 missed, 1 done", job.Describe((await job.StateAsync()).LastRuns));
        Assert.Equal("0 missed", await job.UnfinishedAsync());
    });

    [Fact]
    public void Frequent_occurrences_behind_the_jobs_own_run_are_only_counted() => Deployment.Run(async cluster =>
    {
        var missed = 0.0;
        using var meters = Metrics.Listen((name, value, tags) =>
            missed += name == "election.job.runs" && tags.ContainsValue("missed") ? value : 0);
        var replica = await cluster.StartAsync(election => election.AddLeaderJob(
            "sync", JobSchedule.Cron("*/10 * * * * *"), (_, token) => cluster.DelayAsync(35, token)));

        await cluster.DelayAsync(200);

        var state = (await replica.StateAsync("sync"))!;
        Assert.InRange(missed, 10, 15);
        Assert.All(state.LastRuns, run => Assert.Equal("done", run.Outcome));
        Assert.DoesNotContain(replica.Log, line => line.Contains("missed"));
        Assert.DoesNotContain("jobs/sync/unfinished", await cluster.ReadLedgerAsync());
    });

    [Fact]
    public void A_short_pause_drops_no_tenant_that_was_waiting_for_a_slot() => Deployment.Run(async cluster =>
    {
        var (job, admin) = await PauseMidwayAsync(cluster);
        await cluster.DelayAsync(60);

        await admin.ResumeJobAsync(Nights.Name);
        await cluster.DelayAsync(60);

        Assert.Equal(s_tenants.Select(key => (key, job[0])), job.Bills.Order());
        await cluster.AssertHealthyAsync();
    });

    [Fact]
    public void A_pause_beyond_the_next_occurrence_lists_the_waiting_tenants_and_the_paused_times() =>
        Deployment.Run(async cluster =>
        {
            var (job, admin) = await PauseMidwayAsync(cluster);
            await job.UntilAsync(2, 60);

            await admin.ResumeJobAsync(Nights.Name);
            await cluster.DelayAsync(60);

            var billed = Assert.Single(job.Bills).Key;
            foreach (var key in s_tenants)
                Assert.Equal(
                    $"{(key == billed ? "" : "0 missed, ")}1 missed, 2 missed", await job.UnfinishedAsync(key));
        });

    [Fact]
    public void A_cancel_during_a_pause_stops_the_tenants_that_wait_but_not_the_next_occurrence() =>
        Deployment.Run(async cluster =>
        {
            var (job, admin) = await PauseMidwayAsync(cluster);
            await cluster.DelayAsync(60);

            Assert.True(await admin.CancelJobAsync(Nights.Name));
            await admin.ResumeJobAsync(Nights.Name);
            await job.UntilAsync(1, 60);

            var billed = Assert.Single(job.Bills, bill => bill.Time == job[0]).Key;
            Assert.Equal(s_tenants.Length, job.Bills.Count(bill => bill.Time == job[1]));
            Assert.Equal("0 canceled", await job.UnfinishedAsync(s_tenants.First(key => key != billed)));
        });

    [Fact]
    public void Enabling_a_job_records_the_run_that_was_due_before_and_does_not_start_it() =>
        Deployment.Run(async cluster =>
        {
            var job = new Nights(cluster);
            await cluster.StopAsync(await cluster.StartAsync(job.Add));
            await job.UntilAsync(0, 60);
            await cluster.StopAsync(await cluster.StartAsync(job.Add, "Jobs:bill:Enabled=false"));

            await cluster.StartAsync(job.Add);
            await cluster.DelayAsync(60);

            Assert.Empty(job.Starts);
            Assert.Equal("0 missed", await job.UnfinishedAsync());
            await cluster.AssertHealthyAsync();
        });

    [Fact]
    public void With_nothing_open_a_cancel_ends_the_report_of_a_failure_and_keeps_its_entry() =>
        Deployment.Run(async cluster =>
        {
            var job = new Nights(cluster) { Retry = JobRetry.Never, Fails = (_, _) => true };
            var replica = await cluster.StartAsync(job.Add);
            await job.UntilAsync(0, 20 * 60);
            await cluster.AssertReportedAsync(replica, "'bill' failed");

            Assert.True(await replica.Node.CancelJobAsync(Nights.Name));
            await cluster.DelayAsync(10);

            await cluster.AssertHealthyAsync();
            Assert.Equal("0 failed", await job.UnfinishedAsync());
            Assert.False(await replica.Node.CancelJobAsync(Nights.Name));
            await job.UntilAsync(1, 30);
            await cluster.AssertReportedAsync(replica, "'bill' failed");
        });

    /// <summary>Pauses the job while the first tenant runs, and the others wait for its slot.</summary>
    private static async Task<(Nights Job, ILeaderElection Admin)> PauseMidwayAsync(Deployment cluster)
    {
        var job = new Nights(cluster, s_tenants);
        var replica = await cluster.StartAsync(job.Add);
        await job.UntilAsync(0, 3);
        await replica.Node.PauseJobAsync(Nights.Name);
        return (job, replica.Node);
    }
}
