using AspireElection.Jobs;
using AspireElection.Tests.Jobs.Ordinary;
using static AspireElection.Tests.Jobs.Occurrences.Tenants;

namespace AspireElection.Tests.Jobs.Occurrences;

/// <summary>Tests what a tenant gains and loses if the key source returns its times late, or changes them.</summary>
public sealed class ChangedKeyTimesTests
{
    private const string Key = "tenant";

    [Fact]
    public void The_nights_of_a_late_tenant_are_listed_and_reported_once() => Deployment.Run(async cluster =>
    {
        var job = await StartAsync(cluster, "other");
        await job.UntilAsync(2.5);

        job.Keys.Add(new(Key, Begins: job[0.7]));
        await job.UntilAsync(2.6);
        var warned = cluster.Replicas[0];
        await job.RollAsync();
        await job.UntilAsync(3.5);

        Assert.Equal([3], job.BillsOf(Key));
        Assert.Equal([1, 2], await job.UnfinishedAsync());
        var report = Assert.Single(job.Reports);
        Assert.Equal((Key, job[2], 2), (report.Key, report.ScheduledTime, report.MissedCount));
        Assert.Contains(warned.Log, line => line.Contains("time of the import", StringComparison.Ordinal));
        Assert.Equal("", await Deployment.HealthOfAsync(cluster.Replicas[0]));

        await job.Node.RetryUnfinishedRunsAsync(Name, RunFilter.All);
        await cluster.DelayAsync(30);
        Assert.Equal([3, 1, 2], job.BillsOf(Key));
    });

    [Fact]
    public void An_import_lists_nothing_for_a_job_without_the_option() => Deployment.Run(async cluster =>
    {
        var job = new Tenants(cluster, "other");
        await job.StartAsync();
        await job.UntilAsync(1.5);

        job.Keys.Add(new(Key, Begins: job[-9]));
        await job.UntilAsync(1.6);

        Assert.Empty(await job.UnfinishedAsync());
    });

    [Fact]
    public void Wider_times_list_exactly_the_nights_that_were_never_scheduled() => Deployment.Run(async cluster =>
    {
        var job = await StartAsync(cluster, "other");
        await job.UntilAsync(1.5);
        job.Keys.Add(new(Key));
        await job.UntilAsync(3.5);
        job.Keys[1] = new(Key, Ends: job[2.5]);
        await job.UntilAsync(5.5);
        job.Keys[1] = new(Key, Begins: job[5.5]);
        await job.UntilAsync(6.5);
        Assert.Empty(await job.UnfinishedAsync());

        job.Keys[1] = new(Key, Begins: job[0.5]);
        await job.UntilAsync(6.6);

        Assert.Equal([2, 3, 6], job.BillsOf(Key));
        Assert.Equal([1, 4, 5], await job.UnfinishedAsync());
    });

    [Fact]
    public void A_late_tenant_lists_no_night_in_which_the_job_was_disabled() => Deployment.Run(async cluster =>
    {
        var job = await StartAsync(cluster, "other");
        await cluster.StopAsync(cluster.Replicas[0]);
        await job.StartAsync($"Jobs:{Name}:Enabled=false");
        await job.UntilAsync(2.5);
        await job.OutageUntilAsync(2.6);
        await job.UntilAsync(3.5);

        job.Keys.Add(new(Key, Begins: job[-1]));
        await job.UntilAsync(3.6);

        Assert.Equal([0, 3], await job.UnfinishedAsync());
    });

    [Fact]
    public void Owed_nights_that_the_times_lose_stay_listed_but_do_not_run() => Deployment.Run(async cluster =>
    {
        var job = await StartAsync(cluster, Key);
        await job.Node.PauseJobAsync(Name);
        await job.UntilAsync(3.5);

        job.Keys[0] = new(Key, Ends: job[1.5]);
        await cluster.DelayAsync(30);
        await job.Node.ResumeJobAsync(Name);
        await job.Node.RetryUnfinishedRunsAsync(Name, RunFilter.All);
        await job.UntilAsync(4.5);

        Assert.Equal([0, 1], job.BillsOf(Key));
        Assert.Equal([2, 3], await job.UnfinishedAsync());
        Assert.Equal(2, Assert.Single(job.Reports).MissedCount);
        Assert.Equal("", await Deployment.HealthOfAsync(cluster.Replicas[0]));
    });

    [Fact]
    public void A_failing_night_that_the_times_lose_stays_listed() => Deployment.Run(async cluster =>
    {
        var job = await StartAsync(cluster, Key);
        job.Fails = (_, _) => true;
        await job.UntilAsync(1.5);

        job.Keys[0] = new(Key, Ends: job[0.5]);
        await cluster.DelayAsync(30);
        job.Fails = (_, _) => false;
        await job.UntilAsync(2.5);

        Assert.Equal([0], job.BillsOf(Key));
        Assert.Equal([1], await job.UnfinishedAsync());
        Assert.Equal("", await Deployment.HealthOfAsync(cluster.Replicas[0]));
    });

    private static async Task<Tenants> StartAsync(Deployment cluster, string key)
    {
        var job = new Tenants(cluster, key) { RunsEveryOccurrence = true };
        await job.StartAsync();
        await job.UntilAsync(0.5);
        return job;
    }
}
