using AspireElection.Tests.Jobs.Ordinary;
using static AspireElection.Tests.Jobs.Occurrences.Tenants;

namespace AspireElection.Tests.Jobs.Occurrences;

/// <summary>Edits the schedule of a daily job that runs every occurrence.</summary>
public sealed class OwedEditTests
{
    [Fact]
    public void A_date_is_billed_once_if_it_still_fails_at_its_new_time() => Deployment.Run(async cluster =>
    {
        var job = await StartAsync(cluster);
        job.Fails = (_, _) => true;
        await job.UntilAsync(0.4);
        job.Expression = DailyAt(job[1]);
        await job.RollAsync();
        await job.UntilAsync(1.1);

        job.Fails = (_, _) => false;
        await job.UntilAsync(1.5);

        Assert.Equal([0], job.BillsOf("other"));
        Assert.All(job.Starts, start => Assert.Equal(0, start.Night));
        Assert.True(await job.StateAsync() is { UnfinishedCount: 0, OwedCount: 0 });
    });

    [Fact]
    public void Run_now_omits_a_tenant_that_has_only_an_occurrence_which_the_edit_implies() =>
        Deployment.Run(async cluster =>
        {
            var job = await StartAsync(cluster);
            job.Keys.Add(new("late", Begins: job[0.5]));
            await job.UntilAsync(2.2);
            job.Expression = null;
            await job.RollAsync();

            var selection = await job.Node.RunAllPartitionsAsync(Name);
            await Assert.ThrowsAsync<InvalidOperationException>(() => job.Node.RunPartitionAsync(Name, "late"));
            await cluster.DelayAsync(60);

            Assert.Equal(["late"], selection.OmittedKeys);
            Assert.Empty(job.BillsOf("late"));
        });

    [Fact]
    public void A_date_whose_new_time_has_passed_is_billed_if_the_edit_is_deployed_disabled() =>
        Deployment.Run(async cluster =>
        {
            var job = new Tenants(cluster) { RunsEveryOccurrence = true };
            job.Expression = DailyAt(job[2]);
            await job.StartAsync();
            await job.UntilAsync(0.5);

            job.Expression = DailyAt(job[0]);
            await cluster.StopAsync(cluster.Replicas[0]);
            await job.StartAsync($"Jobs:{Name}:Enabled=false");
            await job.UntilAsync(0.6);
            await job.OutageUntilAsync(0.7);

            Assert.Equal([0], job.BillsOf());
        });

    [Fact]
    public void A_job_that_becomes_daily_lists_and_reports_what_it_owed() => Deployment.Run(async cluster =>
    {
        var job = new Tenants(cluster) { RunsEveryOccurrence = true };
        await job.StartAsync();
        await job.UntilAsync(0.5);

        await job.OutageUntilAsync(3.5, () => job.Expression = DailyAt(job[4]));
        await job.UntilAsync(4.5);

        Assert.Equal([0, 4], job.BillsOf());
        Assert.Equal(Nights(1, 3), await job.UnfinishedAsync());
        Assert.Equal(3, Assert.Single(job.Reports).MissedCount);
    });

    [Fact]
    public void What_a_paused_job_owes_is_listed_when_the_option_is_removed() => Deployment.Run(async cluster =>
    {
        var job = new Tenants(cluster) { RunsEveryOccurrence = true, Expression = "*/10 * * * *" };
        await job.StartAsync();
        await job.Node.PauseJobAsync(Name);
        await job.UntilAsync(1.01);
        var owed = await job.UnfinishedAsync();

        job.RunsEveryOccurrence = false;
        await job.RollAsync();
        await job.Node.ResumeJobAsync(Name);
        await job.UntilAsync(2);

        Assert.InRange(owed.Count, 6, 7);
        Assert.Equal(owed, await job.UnfinishedAsync());
    });

    private static async Task<Tenants> StartAsync(Deployment cluster)
    {
        var job = new Tenants(cluster, "other") { RunsEveryOccurrence = true };
        job.Expression = DailyAt(job[0]);
        Assert.Equal(job[0].Date, job[1].Date);
        await job.StartAsync();
        return job;
    }

    private static string DailyAt(DateTimeOffset time) => $"{time.Minute} {time.Hour} * * *";
}
