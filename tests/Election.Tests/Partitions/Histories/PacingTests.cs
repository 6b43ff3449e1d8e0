using AspireElection.Partitions;
using AspireElection.Tests.Histories;

namespace AspireElection.Tests.Partitions.Histories;

/// <summary>Tests the steps that a node delays or spreads over time.</summary>
[Suite(TestSuite.Slow)]
public sealed class PacingTests
{
    /// <summary>
    /// The counts must not be evened out before the stop. The clocks must agree, because a record store's timestamps
    /// can otherwise differ by more than the report timeout, and the newcomer's first report then looks stale.
    /// </summary>
    [Fact]
    public void A_node_that_stops_just_after_a_join_gives_its_partitions_only_to_the_newcomer() => Seeds.Run(
        setup => setup with { SettlingTime = TimeSpan.FromSeconds(4), SynchronizesClocks = true }, StopJustAfterJoin);

    [Theory]
    [InlineData(11UL)]
    [InlineData(17UL)]
    [InlineData(29UL)]
    public void A_stopping_node_waits_for_the_newcomer_although_a_record_store_delays_its_reads(ulong seed)
    {
        using var cluster = new Cluster(
            new ClusterSetup(seed, StoreKind.Records) { SettlingTime = TimeSpan.FromSeconds(4) });
        StopJustAfterJoin(cluster);
    }

    [Fact]
    public void A_stopping_node_waits_at_most_2500_ms_for_a_newcomer_that_has_crashed() => Seeds.Run(
        setup => setup,
        cluster =>
        {
            JoinFourthNode(cluster);
            cluster.Kill(3);

            RequireLeavingAfterStop(cluster, within: TimeSpan.FromSeconds(2.6));
        });

    [Fact]
    public void A_stopping_node_waits_at_most_500_ms_for_a_store_that_does_not_respond() => Seeds.Run(
        setup => setup,
        cluster =>
        {
            cluster.StartSettled(3);
            cluster.Schedule(FaultKind.Partition, 0, duration: 1);

            RequireLeavingAfterStop(cluster, within: TimeSpan.FromSeconds(0.6));
        });

    [Fact]
    public void A_stopping_node_starts_slow_drains_in_waves_within_a_second() => Seeds.Run(
        setup => setup with { Partitions = 40, DrainTime = 1.9 },
        cluster =>
        {
            cluster.StartSettled(2);
            var runs = cluster.Ownership.Runs.FindAll(run => run.Process.Index == 0);

            cluster.Stop(0);

            RunUntil(cluster, () => CountDraining() > 0);
            cluster.Require(CountDraining() < runs.Count, Checkers.Scenario, "all drains started together");
            cluster.Run(TimeSpan.FromSeconds(1) / cluster.History.Plan.LeaseDuration);
            cluster.Require(CountDraining() == runs.Count, Checkers.Scenario, $"{CountDraining()} drains started");

            int CountDraining() => runs.Count(run => run.Leadership.Resigning.IsCancellationRequested);
        });

    [Fact]
    public void A_node_opens_more_leases_only_as_the_earlier_ones_start() => Seeds.Run(3, seed =>
    {
        using var cluster = new Cluster(
            new ClusterSetup(seed, Seeds.StoreOf(seed)) { Partitions = 300, HasDefaultLease = true });
        cluster.Start(0);

        RunUntil(cluster, () => CountStarting() > 128 || cluster.Ownership.Starts == cluster.Keys.Count);

        cluster.Require(CountStarting() <= 128, Checkers.Scenario, $"{CountStarting()} leases start together");

        int CountStarting() => cluster.Processes.Sum(process =>
            cluster.Keys.Count(key => process.Services[0].Local.Find(key) is { Runner.IsPlanned: false }));
    });

    [Fact]
    public void A_key_source_that_does_not_return_is_reported_after_30_seconds_and_moves_nothing() => Seeds.Run(
        setup => setup with { Partitions = 4, HasKeySource = true },
        cluster =>
        {
            cluster.StartSettled(1);
            var (node, starts) = (cluster.Processes.Single().Services[0], cluster.Ownership.Starts);

            cluster.KeySourceHangs = true;

            cluster.Run(TimeSpan.FromSeconds(25) / cluster.History.Plan.LeaseDuration);
            cluster.Require(!HasTimedOut(node.Map), Checkers.Scenario, "the call timed out early");
            cluster.Run(TimeSpan.FromSeconds(15) / cluster.History.Plan.LeaseDuration);
            cluster.Require(HasTimedOut(node.Map), Checkers.Scenario, "the map does not report the timeout");
            cluster.Require(cluster.Ownership.Starts == starts, Checkers.NothingMovesAtRest, "a partition restarted");
        });

    private static void JoinFourthNode(Cluster cluster)
    {
        cluster.StartSettled(3);
        cluster.Start(3);
        RunUntil(cluster, () => cluster.Available is [_, _, _, { Services: [{ IsCurrent: true }] }]);
    }

    private static void RequireLeavingAfterStop(Cluster cluster, TimeSpan within)
    {
        var node = cluster.Processes.Single(process => process.Index == 0).Services[0];
        cluster.Stop(0);
        cluster.Run(within / cluster.History.Plan.LeaseDuration);
        cluster.Require(node.IsLeaving, Checkers.Scenario, "the node still waits");
    }

    private static void StopJustAfterJoin(Cluster cluster)
    {
        JoinFourthNode(cluster);
        var share = cluster.Ownership.CountOf(cluster.Processes.Single(process => process.Index == 0));

        cluster.Stop(0);

        var moves = cluster.Settle();
        cluster.Require(moves == share, Checkers.FewestMoves, $"{moves} moves instead of {share}");
    }

    private static bool HasTimedOut(PartitionMap map) =>
        map.Problems.Any(problem => problem.Contains("did not return within 30 s", StringComparison.Ordinal));

    /// <summary>The steps are shorter than the least time between two ticks.</summary>
    private static void RunUntil(Cluster cluster, Func<bool> condition)
    {
        for (var step = 0; step < 2_000 && !condition(); step++)
            cluster.Run(0.001);
        cluster.Require(condition(), Checkers.Scenario, "the expected state was not reached");
    }
}
