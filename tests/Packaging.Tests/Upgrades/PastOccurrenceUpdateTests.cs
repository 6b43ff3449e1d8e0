using AspireElection.UpgradeNode;

namespace AspireElection.Tests.Upgrades;

/// <summary>Requests past occurrences while the previous release and the current build take turns.</summary>
[Collection(SdkCommands.Name)]
public sealed class PastOccurrenceUpdateTests
{
    private static readonly string[] s_jobs = [YearlyJobs.LeaderJob, YearlyJobs.PartitionedJob];

    /// <summary>Only the previous release keeps a copy of the backlog, which must never replace the plan's.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Both_builds_list_the_same_backlog_and_serve_the_ranges_that_the_other_requests(bool isUpgrade)
    {
        var earlier = await NodeBuild.OfPreviousReleaseAsync();
        var (outgoing, incoming) = isUpgrade ? (earlier, NodeBuild.Current) : (NodeBuild.Current, earlier);
        await using var cluster = new MixedCluster("redis");
        await cluster.StartAsync(NodeBuild.Current, count: 0);
        var veteran = cluster.Start(outgoing, YearlyJobs.Flag);
        var unfinished = await FailAsync(cluster, veteran, years: 24);
        var newcomer = cluster.Start(incoming, YearlyJobs.Flag);
        await cluster.UntilBalancedAsync();

        // The first three ranges begin before the latest 20 occurrences, which a separate key has too.
        await ResolveAsync(newcomer, "retry", 2001, 2001);
        await cluster.HandOverToAsync(newcomer);
        await ResolveAsync(veteran, "retry", 2002, 2002);
        await ResolveAsync(veteran, "dismiss", 2003, 2005);
        await cluster.HandOverToAsync(veteran);
        await ResolveAsync(newcomer, "retry", 2010, 2012);
        await cluster.HandOverToAsync(newcomer);
        await ResolveAsync(veteran, "dismiss", 2001, 2024);

        // An empty backlog stays empty.
        await cluster.HandOverToAsync(veteran);
        await cluster.UntilAllListAsync(YearlyJobs.FailingJob, []);
        await cluster.StopAsync();
        var retried = cluster.Journal.RunsOf(YearlyJobs.FailingJob).Select(run => run.Value);
        Assert.Equal(["2001", "2002", "2010", "2011", "2012"], retried);

        async Task ResolveAsync(UpgradeNodeProcess sender, string command, int first, int last)
        {
            await cluster.UntilAllListAsync(YearlyJobs.FailingJob, [.. unfinished]);
            await sender.SendAsync($"{command} {YearlyJobs.FailingJob} {first} {last}");
            unfinished.RemoveAll(year => year >= first && year <= last);
            await cluster.UntilAllListAsync(YearlyJobs.FailingJob, [.. unfinished]);
        }
    }

    [Fact]
    public async Task A_rollback_lists_no_dismissed_run_of_a_job_that_has_lost_its_cron_schedule()
    {
        const string Job = YearlyJobs.FailingJob;
        var earlier = await NodeBuild.OfPreviousReleaseAsync();
        await using var cluster = new MixedCluster("redis");
        await cluster.StartAsync(NodeBuild.Current, count: 0);
        var worker = cluster.Start(earlier, YearlyJobs.Flag);
        await FailAsync(cluster, worker, years: 24);

        await ReplaceWorkerAsync(NodeBuild.Current);
        await worker.SendAsync($"dismiss {Job} 2001 2024");
        await cluster.UntilAllListAsync(Job, []);

        foreach (var (runs, build) in new[] { NodeBuild.Current, earlier }.Index())
        {
            await ReplaceWorkerAsync(build, YearlyJobs.ManualFlag);
            await worker.SendAsync($"run {Job}");
            await cluster.UntilAllReadAsync(Job, "the job has succeeded", job => job.SucceededTerms.Length > runs);
            await cluster.UntilAllListAsync(Job, []);
        }

        await cluster.StopAsync();

        async Task ReplaceWorkerAsync(NodeBuild build, params string[] flags)
        {
            await cluster.StopAsync(worker);
            worker = cluster.Start(build, [YearlyJobs.Flag, .. flags]);
        }
    }

    [Fact]
    public async Task Neither_build_repeats_a_backfill_or_a_retry_that_the_other_has_served()
    {
        var earlier = await NodeBuild.OfPreviousReleaseAsync();
        await using var cluster = new MixedCluster("redis");
        await cluster.StartAsync(NodeBuild.Current, count: 0);
        var worker = cluster.Start(earlier, YearlyJobs.Flag);
        await RequestAsync("run-occurrence", YearlyJobs.FailingYear, times: 1);
        await RequestAsync("run-occurrence", 2002, times: 1);

        await ReplaceWorkerAsync(NodeBuild.Current, lastYear: 2010);
        await RequestAsync("retry", YearlyJobs.FailingYear, times: 2);
        await RequestAsync("run-occurrence", 2003, times: 1);

        await ReplaceWorkerAsync(earlier, lastYear: 2011);
        await RequestAsync("run-occurrence", 2004, times: 1);

        // Requests run in order, so the last one shows that no earlier one is left to run.
        await ReplaceWorkerAsync(NodeBuild.Current, lastYear: 2012);
        await RequestAsync("run-occurrence", 2005, times: 1);
        await cluster.StopAsync();
        AssertRuns(YearlyJobs.FailingYear, times: 2);
        Assert.All([2002, 2003, 2004], year => AssertRuns(year, times: 1));

        // The stop may interrupt the last run, which is then repeated, so that is one whose count does not matter.
        async Task ReplaceWorkerAsync(NodeBuild build, int lastYear)
        {
            await RequestAsync("run-occurrence", lastYear, times: 1);
            await cluster.StopAsync(worker);
            worker = cluster.Start(build, YearlyJobs.Flag);
        }

        async Task RequestAsync(string command, int year, int times)
        {
            foreach (var job in s_jobs)
                await worker.SendAsync($"{command} {job} {year}");

            await cluster.UntilAsync(
                $"the leader and each key have run {year}",
                () => ListRuns(year).Count >= times * (Workload.Keys.Count + 1));
        }

        void AssertRuns(int year, int times)
        {
            string[] once = [$" {year}", .. Workload.Keys.Select(key => $"{key} {year}")];
            Assert.Equal(once.SelectMany(run => Enumerable.Repeat(run, times)).Order(), ListRuns(year).Order());
        }

        List<string> ListRuns(int year) =>
        [
            .. s_jobs.SelectMany(cluster.Journal.RunsOf).Select(run => run.Value!)
                .Where(run => run.EndsWith($" {year}", StringComparison.Ordinal)),
        ];
    }

    /// <summary>Lets the occurrences from 2001 on fail, and returns their years.</summary>
    private static async Task<List<int>> FailAsync(MixedCluster cluster, UpgradeNodeProcess sender, int years)
    {
        List<int> failed = [.. Enumerable.Range(2001, years)];
        foreach (var year in failed)
            await sender.SendAsync($"run-occurrence {YearlyJobs.FailingJob} {year}");

        await cluster.UntilAllListAsync(YearlyJobs.FailingJob, [.. failed]);
        return failed;
    }
}
