using AspireElection.Dashboard.JobViews;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Jobs.Ordinary;

namespace AspireElection.Tests.Jobs.Occurrences;

/// <summary>Tests that Aspire's rows and a job's page show the runs that a job has left to do.</summary>
public sealed class OwedVisibilityTests
{
    [Theory]
    [InlineData("1 unfinished run, 2 owed runs")]
    [InlineData("2 partitions, 2 unfinished runs, 4 owed runs", "a", "b")]
    public void A_row_counts_the_unfinished_and_the_owed_runs(string detail, params string[] keys) =>
        Deployment.Run(async cluster =>
        {
            var job = new Tenants(cluster, keys) { RunsEveryOccurrence = true, Retry = JobRetry.Never };
            job.Fails = (_, night) => night == 0;
            await job.StartAsync();
            await job.UntilAsync(1.1);
            await job.Node.PauseJobAsync(Tenants.Name);
            await job.UntilAsync(3.5);

            var report = await ReportAsync(job.Node);

            Assert.Equal(detail, Assert.Single(report.Jobs!).Detail);
            Assert.Empty(report.Problems);
        });

    [Theory]
    [InlineData("The job 'bill' is overdue.")]
    [InlineData("The job 'bill' is overdue for 'a', 'b'.", "a", "b")]
    public void Without_a_worker_an_observer_reports_a_job_as_overdue_unless_it_is_paused(
        string problem, params string[] keys) => Deployment.Run(async cluster =>
    {
        var job = new Tenants(cluster, keys);
        var worker = await job.StartAsync();
        var observer = (await cluster.StartAsync(_ => { }, "Observer=true")).Node;
        await job.UntilAsync(0.5);
        await cluster.StopAsync(worker);

        await job.UntilAsync(1.2);
        Assert.Empty((await ReportAsync(observer)).Problems);
        await job.UntilAsync(1.3);
        Assert.Equal(problem, (await ReportAsync(observer)).Problems[Tenants.Name]);

        await observer.PauseJobAsync(Tenants.Name);
        Assert.Empty((await ReportAsync(observer)).Problems);
        await observer.ResumeJobAsync(Tenants.Name);
        Assert.Empty((await ReportAsync(observer)).Problems);
        await job.UntilAsync(1.6);
        Assert.Equal(problem, (await ReportAsync(observer)).Problems[Tenants.Name]);
    });

    [Fact]
    public void An_observer_omits_a_partitioned_job_that_the_workers_no_longer_have() => Deployment.Run(async cluster =>
    {
        var job = new Tenants(cluster, "a");
        await job.StartAsync();
        await job.UntilAsync(0.5);
        await cluster.RollAsync(_ => { });
        var observer = (await cluster.StartAsync(_ => { }, "Observer=true")).Node;
        await job.UntilAsync(1.5);

        var report = await ReportAsync(observer);

        Assert.Empty(report.Jobs!);
        Assert.Empty(report.Problems);
    });

    [Fact]
    public void A_page_lists_the_next_owed_times_with_their_keys_and_counts_the_later_runs() =>
        Deployment.Run(async cluster =>
        {
            var job = new Tenants(cluster, "a", "b") { RunsEveryOccurrence = true };
            await job.StartAsync();
            await job.UntilAsync(0.5);
            await job.Node.PauseJobAsync(Tenants.Name);
            await job.UntilAsync(23.5);

            var map = await job.Node.GetPartitionsAsync(Tenants.Name);
            var owed = JobRuns.Of(await map.ReadAllStatesAsync(default)).Owed;

            Assert.Equal((46, 6), (owed.Count, owed.OmittedCount));
            Assert.Equal(Tenants.Nights(1, 20), owed.Rows.Select(row => job.NightOf(row.Time)));
            Assert.All(owed.Rows, row => Assert.Equal("a, b", $"{row.Keys}"));
        });

    [Fact]
    public void A_partitioned_job_that_is_disabled_owes_only_what_came_due_before() => Deployment.Run(async cluster =>
    {
        var job = new Tenants(cluster, "a") { RunsEveryOccurrence = true };
        var worker = await job.StartAsync();
        await job.UntilAsync(0.5);
        await cluster.StopAsync(worker);
        await job.UntilAsync(1.5);

        await job.StartAsync($"Jobs:{Tenants.Name}:Enabled=false");
        await job.UntilAsync(3.5);

        Assert.Equal([1], await job.UnfinishedAsync());
        Assert.Equal(1, (await job.StateAsync()).OwedCount);
    });

    private static Task<WorkReport> ReportAsync(Candidate node) =>
        new WorkReporter(node, node.Work, new(node.Context.Clock)).CreateAsync(withRows: true);
}
