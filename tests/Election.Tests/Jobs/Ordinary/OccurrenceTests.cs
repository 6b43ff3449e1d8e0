using AspireElection.Jobs;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Simulation;
using Microsoft.Extensions.Options;

namespace AspireElection.Tests.Jobs.Ordinary;

/// <summary>Tests which time a run is for, and until when it may start.</summary>
[Collection(ProcessWideListeners.Name)]
public sealed class OccurrenceTests
{
    [Theory]
    [InlineData]
    [InlineData("north")]
    public void A_run_keeps_its_time_through_a_retry_a_request_a_crash_and_a_handover(params string[] tenants) =>
        Deployment.Run(async cluster =>
        {
            var due = cluster.Now.AddMinutes(2).ToOffset(TimeSpan.FromHours(9));
            var schedule = JobSchedule.Cron($"{due.Minute} {due.Hour} * * *", TimeZones.Tokyo);
            var job = new Billing(cluster, schedule, tenants);
            var store = new InterceptedStore(cluster.Store);
            job.Manner = "fails";
            var first = await cluster.StartAsync(job.Add, store: store);
            await job.UntilStartsAsync(2);
            job.Manner = "waits";
            await first.Node.RunJobAsync("bill");
            await job.UntilStartsAsync(3);
            store.Failure = new StoreUnavailableException("Down.");
            await cluster.StopAsync(first);
            await cluster.StartAsync(job.Add);
            await job.UntilStartsAsync(4);
            job.Manner = "succeeds";
            await cluster.RollAsync(job.Add);
            await job.UntilStartsAsync(5);

            Assert.Equal([1, 2, 3, 4, 5], job.Starts.Select(run => run.Attempt));
            Assert.All(job.Starts, run => Assert.Equal(
                $"bill {due:dd HH mm} 00 +09:00", $"{run.Name} {run.ScheduledTime:dd HH mm ss zzz}"));

            var (follower, requestedAt) = (await cluster.StartAsync(_ => { }), cluster.Now);
            await follower.Node.RunJobAsync("bill");
            await job.UntilStartsAsync(6);
            Assert.Equal((requestedAt, 1), (job.Starts[5].ScheduledTime, job.Starts[5].Attempt));
        });

    [Theory]
    [InlineData]
    [InlineData("north")]
    public void A_run_after_its_window_is_missed_and_overdue_until_it_is_requested(params string[] tenants) =>
        Deployment.Run(async cluster =>
        {
            var start = cluster.Now;
            var job = new Billing(
                cluster, JobSchedule.Cron(cluster.DailyIn(2)).StartWithin(TimeSpan.FromMinutes(1)), tenants);

            var replica = await RestartAfterDowntimeAsync(cluster, job, "WarmUp=false");

            Assert.Empty(job.Starts);
            Assert.Equal("missed", Assert.Single((await job.StateAsync()).LastRuns).Outcome);
            Assert.Single(replica.Log, line => line.Contains("missed its run"));
            await cluster.AssertReportedAsync(replica, "'bill' is overdue");

            await replica.Node.RunJobAsync("bill");
            await cluster.DelayAsync(10);
            Assert.InRange(Assert.Single(job.Starts).ScheduledTime, start.AddMinutes(1), start.AddMinutes(2));
            await cluster.AssertHealthyAsync();
        });

    [Theory]
    [InlineData("Jobs:bill:StartWithin=1h", 1)]
    [InlineData("Jobs:bill:TimeZone=UTC", 0)]
    public void A_configured_window_keeps_the_pending_run_and_other_settings_keep_the_window(
        string setting, int runs) => Deployment.Run(async cluster =>
    {
        var job = new Billing(cluster, JobSchedule.Cron(cluster.DailyIn(2)).StartWithin(TimeSpan.FromMinutes(1)));

        await RestartAfterDowntimeAsync(cluster, job, setting);

        Assert.Equal(runs, job.Starts.Count);
    });

    [Theory]
    [InlineData(0)]
    [InlineData(-1)]
    public void A_window_that_is_not_positive_is_rejected_by_name(int seconds) => Deployment.Run(async cluster =>
    {
        var (nightly, window) = (JobSchedule.Cron("0 2 * * *"), TimeSpan.FromSeconds(seconds));

        Exception[] errors =
        [
            Assert.Throws<ArgumentOutOfRangeException>(() => nightly.StartWithin(window)),
            await Assert.ThrowsAsync<OptionsValidationException>(() =>
                cluster.StartAsync(new Billing(cluster, nightly).Add, $"Jobs:bill:StartWithin={window}")),
        ];

        Assert.All(errors, error => Assert.Contains("StartWithin", error.Message, StringComparison.Ordinal));
    });

    private static async Task<Replica> RestartAfterDowntimeAsync(Deployment cluster, Billing job, string setting)
    {
        var old = await cluster.StartAsync(job.Add);
        await cluster.DelayAsync(10);
        await cluster.StopAsync(old);
        await cluster.DelayAsync(300);
        var replica = await cluster.StartAsync(job.Add, setting);
        await cluster.DelayAsync(20);
        return replica;
    }
}
