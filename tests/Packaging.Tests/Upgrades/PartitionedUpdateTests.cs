using AspireElection.UpgradeNode;

namespace AspireElection.Tests.Upgrades;

/// <summary>
/// Replaces the nodes of an application that has partitions, checkpoints, job commands and fenced writes, between the
/// previous release and the current build. The nodes on Redis also share a warm cache. The blob store does not support
/// partitions, so it omits their steps.
/// </summary>
[Collection(SdkCommands.Name)]
public sealed class PartitionedUpdateTests
{
    /// <summary>A job that is wrongly due would start with the term, so it runs before this many ticks have.</summary>
    private const int TicksToProveIdle = 3;

    private static readonly string[] s_stores = ["redis", "postgres", "mariadb", "azurite"];

    /// <summary><c>eng/shards.txt</c> selects a store by its label.</summary>
    public static TheoryData<string> Stores =>
        new(s_stores.Select(store => new TheoryDataRow<string>(store) { Label = store }));

    public static TheoryData<string> StoresWithPartitions => [.. s_stores.Where(NodeStore.SupportsPartitions)];

    [Theory, MemberData(nameof(Stores))]
    public Task A_rolling_update_keeps_single_owners_checkpoints_history_and_commands(string store) =>
        UpdateAsync(store, isUpgrade: true);

    /// <summary>Unlike in an update, the current build creates the tables and the first records.</summary>
    [Theory, MemberData(nameof(Stores))]
    public Task A_rollback_keeps_single_owners_checkpoints_history_and_commands(string store) =>
        UpdateAsync(store, isUpgrade: false);

    [Theory, MemberData(nameof(StoresWithPartitions))]
    public async Task The_previous_release_neither_repeats_nor_widens_a_request_for_one_key(string store)
    {
        var (key, earlier) = (Workload.Keys[0], await NodeBuild.OfPreviousReleaseAsync());
        await using var cluster = new MixedCluster(store);
        await cluster.StartAsync(NodeBuild.Current, count: 2);
        await cluster.UntilBalancedAsync();
        await RequestRunsAsync(cluster, cluster.Nodes[0], request: 1);
        await cluster.Nodes[0].SendAsync($"run-partition {Workload.PartitionedJob} {key}");
        await cluster.UntilAsync("the key has run again", () => CountRuns(cluster, key) == 2);

        foreach (var build in new[] { earlier, NodeBuild.Current })
        {
            foreach (var node in cluster.Nodes.ToList())
                await cluster.ReplaceAsync(node, build);
            await cluster.UntilBalancedAsync();
        }

        await cluster.StopAsync();
        Assert.Equal([2, 1], Workload.Keys.Select(each => CountRuns(cluster, each)));
    }

    private static async Task UpdateAsync(string store, bool isUpgrade)
    {
        var earlier = await NodeBuild.OfPreviousReleaseAsync();
        var (outgoing, incoming) = isUpgrade ? (earlier, NodeBuild.Current) : (NodeBuild.Current, earlier);
        await using var cluster = new MixedCluster(store, hasCache: store == "redis");
        await cluster.StartAsync(outgoing, count: 2);
        var term = await cluster.UntilBalancedAsync();
        var veteran = cluster.Nodes.Single(node => node.Id == term.Node);
        var follower = cluster.Nodes.Single(node => node != veteran);
        Assert.Equal(NodeCommands.Accepted, await veteran.SendAsync("fence"));
        await AssertHistoryAsync(cluster, Workload.OnceJob, runs: 1);
        await RequestRunsAsync(cluster, veteran, request: 1);
        await veteran.SendAsync($"pause {Workload.PausableJob}");

        // Each build takes over from the other one, and then obeys its commands.
        var newcomer = await cluster.ReplaceAsync(follower, incoming);
        await AssertCacheIsSharedAsync(cluster, term);
        await TakeOverAsync(cluster, newcomer, formerLeader: veteran, request: 2);
        await TakeOverAsync(cluster, veteran, formerLeader: newcomer, request: 3);

        await cluster.ReplaceAsync(veteran, incoming);
        term = await cluster.UntilBalancedAsync();
        await AssertPausedUntilResumedAsync(cluster, term, newcomer);
        await AssertHistoryAsync(cluster, Workload.OnceJob, runs: 1);
        await AssertHistoryAsync(cluster, Workload.ManualJob, runs: 3);
        await cluster.StopAsync();

        cluster.Journal.AssertOwnersNeverOverlapAndTokensGrow();
        cluster.Journal.AssertEveryCheckpointWasResumed();
        Assert.Single(cluster.Journal.RunsOf(Workload.OnceJob));
        Assert.Equal(3, cluster.Journal.RunsOf(Workload.ManualJob).Count);
        Assert.All(cluster.Keys, key => Assert.Equal(3, CountRuns(cluster, key)));
    }

    /// <summary>Expects that the former leader has paused the job, and leaves it paused by the new one.</summary>
    private static async Task TakeOverAsync(
        MixedCluster cluster, UpgradeNodeProcess leader, UpgradeNodeProcess formerLeader, int request)
    {
        var term = await cluster.HandOverToAsync(leader);
        Assert.Equal(NodeCommands.Accepted, await leader.SendAsync("fence"));
        Assert.Equal(NodeCommands.Rejected, await formerLeader.SendAsync("fence"));
        if (cluster.HasCache)
            await formerLeader.SendAsync($"run {NodeCache.Name}");

        if (cluster.HasPartitions)
            await formerLeader.SendAsync($"pause {Workload.Service}");

        await AssertPausedUntilResumedAsync(cluster, term, formerLeader);
        await RequestRunsAsync(cluster, formerLeader, request);
        if (cluster.HasPartitions)
        {
            await cluster.UntilAsync("the service is paused on all nodes", () => cluster.Journal.IsServiceStopped);
            await leader.SendAsync($"resume {Workload.Service}");
        }

        await leader.SendAsync($"pause {Workload.PausableJob}");
        await cluster.UntilBalancedAsync();
        await AssertCacheIsSharedAsync(cluster, term);
    }

    /// <summary>Each node's reader without a loader must serve the leader's value.</summary>
    private static async Task AssertCacheIsSharedAsync(MixedCluster cluster, NodeEvent term)
    {
        if (cluster.HasCache)
            await cluster.UntilAllServeAsync(new CacheView(term.Token, new Catalog(term.Node!, NodeCache.Product)));
    }

    private static async Task AssertPausedUntilResumedAsync(
        MixedCluster cluster, NodeEvent term, UpgradeNodeProcess resumer)
    {
        await cluster.UntilAsync(
            $"{term.Node} runs periodic jobs", () => RunsInTerm(Workload.TickJob).Count() >= TicksToProveIdle);
        Assert.Empty(RunsInTerm(Workload.PausableJob));
        await cluster.UntilAllReadAsync(Workload.PausableJob, "the job is paused", job => job.IsPaused);

        await resumer.SendAsync($"resume {Workload.PausableJob}");
        await cluster.UntilAsync(
            $"{term.Node} runs the job that {resumer.Id} resumed", () => RunsInTerm(Workload.PausableJob).Any());

        IEnumerable<NodeEvent> RunsInTerm(string job) =>
            cluster.Journal.RunsOf(job).Where(run => run.Token == term.Token);
    }

    /// <summary>Requests a run of both manual jobs, and expects one run for this and each earlier request.</summary>
    private static async Task RequestRunsAsync(MixedCluster cluster, UpgradeNodeProcess sender, int request)
    {
        // A repeated run must not be mistaken for the one that is about to be requested.
        Assert.Equal(request - 1, cluster.Journal.RunsOf(Workload.ManualJob).Count);
        Assert.All(cluster.Keys, key => Assert.Equal(request - 1, CountRuns(cluster, key)));

        await sender.SendAsync($"run {Workload.ManualJob}");
        if (cluster.HasPartitions)
            await sender.SendAsync($"run {Workload.PartitionedJob}");

        await cluster.UntilAsync(
            $"every partition has served the run request of {sender.Id}",
            () => cluster.Keys.All(key => CountRuns(cluster, key) >= request));
        await AssertHistoryAsync(cluster, Workload.ManualJob, request);
    }

    /// <summary>Expects a number of runs, and that every node finds exactly those in the job's history.</summary>
    private static async Task AssertHistoryAsync(MixedCluster cluster, string job, int runs)
    {
        await cluster.UntilAsync($"'{job}' has run {runs} times", () => cluster.Journal.RunsOf(job).Count >= runs);
        var terms = cluster.Journal.RunsOf(job).ConvertAll(run => run.Token);
        Assert.True(terms.Count == runs, $"'{job}' has run {terms.Count} times instead of {runs}.\n{cluster.Journal}");
        await cluster.UntilAllReadAsync(
            job,
            $"'{job}' has run in the terms {string.Join(", ", terms)}",
            state => state.Runs == runs && state.SucceededTerms.SequenceEqual(terms));
    }

    private static int CountRuns(MixedCluster cluster, string key) =>
        cluster.Journal.RunsOf(Workload.PartitionedJob).Count(run => run.Value == key);
}
