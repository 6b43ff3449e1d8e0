using AspireElection.UpgradeNode;

namespace AspireElection.Tests.Upgrades;

/// <summary>Requests past occurrences while the previous release, which lacks that command, runs the jobs.</summary>
[Collection(SdkCommands.Name)]
public sealed class PastOccurrenceUpdateTests
{
    private static readonly string[] s_jobs = [YearlyJobs.LeaderJob, YearlyJobs.PartitionedJob];

    [Fact]
    public async Task The_previous_release_neither_serves_nor_drops_nor_reopens_a_request()
    {
        var earlier = await NodeBuild.OfPreviousReleaseAsync();
        await using var cluster = new MixedCluster("redis");
        await cluster.StartAsync(NodeBuild.Current, count: 0);
        var admin = cluster.Start(NodeBuild.Current, YearlyJobs.Flag, UpgradeNode.Program.StandbyFlag);
        var worker = cluster.Start(NodeBuild.Current, YearlyJobs.Flag);
        await SendAsync(admin, "run-occurrence", 2001);
        await SendAsync(admin, "run-occurrence", 2002);
        // The stop may interrupt the last run, which is then repeated.
        await SendAsync(admin, "run-occurrence", 2010);
        await UntilRunAsync(2010, times: 1);

        // The later retry makes the previous release rewrite its commands and records, and serve a higher ID.
        await ReplaceWorkerAsync(earlier);
        await SendAsync(admin, "run-occurrence", 2003);
        await SendAsync(worker, "retry", 2001);
        await UntilRunAsync(2001, times: 2);
        Assert.Empty(ListRuns(2003));

        // Requests run in order, so the last one shows that no earlier one is left to run.
        await ReplaceWorkerAsync(NodeBuild.Current);
        await SendAsync(admin, "run-occurrence", 2004);
        await UntilRunAsync(2004, times: 1);
        await cluster.StopAsync();
        string[] once = [" 2003", .. Workload.Keys.Select(key => $"{key} 2003")];
        Assert.Equal(once.Order(), ListRuns(2003).Order());
        Assert.Equal(once.Length, ListRuns(2002).Count);

        async Task ReplaceWorkerAsync(NodeBuild build)
        {
            await cluster.StopAsync(worker);
            worker = cluster.Start(build, YearlyJobs.Flag);
        }

        List<string> ListRuns(int year) =>
        [
            .. s_jobs.SelectMany(cluster.Journal.RunsOf).Select(run => run.Value!)
                .Where(run => run.EndsWith($" {year}", StringComparison.Ordinal)),
        ];

        Task UntilRunAsync(int year, int times) => cluster.UntilAsync(
            $"the leader and each key have run {year}",
            () => ListRuns(year).Count >= times * (Workload.Keys.Count + 1));
    }

    private static async Task SendAsync(UpgradeNodeProcess node, string command, int year)
    {
        foreach (var job in s_jobs)
            await node.SendAsync($"{command} {job} {year}");
    }
}
