using AspireElection.UpgradeNode;

namespace AspireElection.Tests.Upgrades;

/// <summary>Requests past occurrences while the previous release and the current build take turns.</summary>
[Collection(SdkCommands.Name)]
public sealed class PastOccurrenceUpdateTests
{
    private static readonly string[] s_jobs = [YearlyJobs.LeaderJob, YearlyJobs.PartitionedJob];

    [Fact]
    public async Task No_unfinished_run_is_lost_or_listed_again_while_the_previous_release_leads()
    {
        const string Job = YearlyJobs.FailingJob;
        var earlier = await NodeBuild.OfPreviousReleaseAsync();
        await using var cluster = new MixedCluster("redis");
        await cluster.StartAsync(NodeBuild.Current, count: 0);
        var worker = cluster.Start(NodeBuild.Current, YearlyJobs.Flag);
        List<int> unfinished = [];
        foreach (var year in Enumerable.Range(2001, 24))
            await FailAsync(year);

        await ReplaceWorkerAsync(earlier);
        await FailAsync(2025);
        await worker.SendAsync($"dismiss {Job} 2015");
        unfinished.Remove(2015);
        await cluster.UntilAllListAsync(Job, [.. unfinished.TakeLast(19)]);

        await ReplaceWorkerAsync(NodeBuild.Current);
        while (unfinished.Count > 19)
        {
            await worker.SendAsync($"dismiss {Job} {unfinished[^1]}");
            unfinished.RemoveAt(unfinished.Count - 1);
            await UntilLatestAreListedAsync();
        }

        await cluster.StopAsync();

        async Task FailAsync(int year)
        {
            await worker.SendAsync($"run-occurrence {Job} {year}");
            unfinished.Add(year);
            await UntilLatestAreListedAsync();
        }

        async Task ReplaceWorkerAsync(NodeBuild build)
        {
            await cluster.StopAsync(worker);
            worker = cluster.Start(build, YearlyJobs.Flag);
            await UntilLatestAreListedAsync();
        }

        Task UntilLatestAreListedAsync() => cluster.UntilAllListAsync(Job, [.. unfinished.TakeLast(20)]);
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
}
