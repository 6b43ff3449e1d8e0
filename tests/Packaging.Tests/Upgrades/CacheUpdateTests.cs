using AspireElection.UpgradeNode;

namespace AspireElection.Tests.Upgrades;

/// <summary>Replicas of the previous release and of the current build share a warm cache.</summary>
[Collection(SdkCommands.Name)]
public sealed class CacheUpdateTests
{
    [Fact]
    public async Task The_previous_release_serves_a_new_value_and_a_new_replica_never_serves_an_undescribed_one()
    {
        var earlier = await NodeBuild.OfPreviousReleaseAsync();
        await using var cluster = new MixedCluster("redis", hasCache: true);
        await cluster.StartAsync(earlier, count: 0);
        var old = cluster.Start(earlier, NodeCache.ReplicaFlag);
        await cluster.UntilAsync("the first node leads", () => cluster.Journal.Leader is not null);
        var term = cluster.Journal.Leader!;
        await UntilServesAsync(cluster, old, term.Token, loadedBy: old);
        var current = cluster.Start(NodeBuild.Current, NodeCache.ReplicaFlag);
        await UntilServesAsync(cluster, current, token: 0, loadedBy: current);

        term = await cluster.HandOverToAsync(current);
        await UntilServesAsync(cluster, current, term.Token, loadedBy: current);
        await UntilServesAsync(cluster, old, term.Token, loadedBy: current);

        // The description of the current build's value must not outlive that value.
        term = await cluster.HandOverToAsync(old);
        await UntilServesAsync(cluster, old, term.Token, loadedBy: old);
        await UntilServesAsync(cluster, current, token: 0, loadedBy: current);
    }

    [Fact]
    public async Task The_previous_release_loads_for_itself_if_a_new_leader_has_renumbered_an_enum()
    {
        var earlier = await NodeBuild.OfPreviousReleaseAsync();
        await using var cluster = new MixedCluster("redis", hasCache: true);
        await cluster.StartAsync(earlier, count: 0);
        cluster.Start(NodeBuild.Current, NodeCache.RenumberedFlag);
        await cluster.UntilAsync("the first node leads", () => cluster.Journal.Leader is not null);
        await cluster.UntilAllReadAsync(NodeCache.Name, "the cache is loaded", job => job.SucceededTerms.Length > 0);

        var old = cluster.Start(earlier, NodeCache.ReplicaFlag);

        Assert.Equal(new(Token: 0, new(old.Id, NodeCache.Product)), await old.QueryAsync<CacheView>("cache"));
    }

    private static Task UntilServesAsync(
        MixedCluster cluster, UpgradeNodeProcess node, long token, UpgradeNodeProcess loadedBy)
    {
        var expected = new CacheView(token, new(loadedBy.Id, NodeCache.Product));
        return Wait.UntilAsync(
            async () => await node.QueryAsync<CacheView>("cache") == expected,
            $"{node.Id} serves {expected}",
            () => $"{cluster.Journal}\n{node.Log}",
            MixedCluster.WaitTimeout);
    }
}
