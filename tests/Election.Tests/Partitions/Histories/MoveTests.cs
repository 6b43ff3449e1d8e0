using AspireElection.Tests.Histories;

namespace AspireElection.Tests.Partitions.Histories;

/// <summary>What one change to a settled cluster may move.</summary>
[Suite(TestSuite.Slow)]
public sealed class MoveTests
{
    /// <summary>Without a settling time, the moves are planned while the former successors are in the queue.</summary>
    [Fact]
    public void A_join_moves_only_the_share_of_the_new_node() => RunSettled(
        (cluster, nodes) =>
        {
            cluster.Start(nodes);
            RequireMoves(cluster, cluster.Keys.Count / (nodes + 1));
        },
        seed => seed % 2 == 0 ? TimeSpan.Zero : null);

    [Fact]
    public void A_stop_moves_only_the_partitions_of_that_node() => RunSettled((cluster, nodes) =>
    {
        var process = cluster.Available[cluster.Random.Next(nodes)];
        cluster.Stop(process.Index);
        RequireMoves(cluster, cluster.Ownership.CountOf(process));
    });

    [Fact]
    public void A_crash_moves_only_the_partitions_of_that_node() => Seeds.RunWithCrashes(WithRandomCount, cluster =>
    {
        var nodes = StartSettled(cluster);
        var process = cluster.Random.NextBool(0.5) ? cluster.Planner! : cluster.Available[cluster.Random.Next(nodes)];
        cluster.Kill(process.Index);
        RequireMoves(cluster, cluster.Ownership.CountOf(process));
    });

    [Fact]
    public void A_planner_that_enters_standby_gives_up_only_its_partitions() => RunSettled((cluster, _) =>
    {
        var process = cluster.Planner!;
        process.SetStandby(true);
        RequireMoves(cluster, cluster.Ownership.CountOf(process));
    });

    [Fact]
    public void A_failing_key_source_moves_nothing() => Seeds.Run(
        setup => setup with { Partitions = 4, HasKeySource = true },
        cluster =>
        {
            cluster.StartSettled(2);
            cluster.KeySourceFails = true;
            RequireMoves(cluster, 0);
            cluster.KeySourceFails = false;
            cluster.Keys.Add("new tenant");
            RequireMoves(cluster, 1);
        });

    /// <summary>
    /// The owner and the successor of some partitions are cut off, so the new plan gives those to a node that has never
    /// observed their leases.
    /// </summary>
    [Fact]
    public void After_a_wipe_no_node_acquires_a_partition_that_its_owner_still_trusts() => Seeds.Run(
        setup => setup with { Partitions = 6 },
        cluster =>
        {
            cluster.StartSettled(3);
            foreach (var process in cluster.Available.Where(process => !process.IsPlanner))
                cluster.Schedule(FaultKind.Partition, process.Index, duration: 1.5);
            cluster.Wipe();
            cluster.Run(1.5);
            cluster.OutlastLostRequests();
            cluster.Settle();
        });

    private static void RunSettled(Action<Cluster, int> scenario, Func<ulong, TimeSpan?>? settling = null) => Seeds.Run(
        setup => WithRandomCount(setup) with { SettlingTime = settling?.Invoke(setup.Seed) },
        cluster => scenario(cluster, StartSettled(cluster)));

    private static ClusterSetup WithRandomCount(ClusterSetup setup) =>
        setup with { Partitions = new SeededRandom(setup.Seed).Next(5, 20) };

    /// <summary>Returns the number of nodes.</summary>
    private static int StartSettled(Cluster cluster)
    {
        var nodes = cluster.Random.Next(2, 6);
        cluster.StartSettled(nodes);
        cluster.Run(cluster.Random.NextDouble());
        return nodes;
    }

    private static void RequireMoves(Cluster cluster, int fewest)
    {
        var moves = cluster.Settle();
        cluster.Require(moves == fewest, Checkers.FewestMoves, $"{moves} moves instead of {fewest}");
    }
}
