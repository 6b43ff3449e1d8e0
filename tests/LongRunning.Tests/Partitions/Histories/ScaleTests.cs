using AspireElection.Tests.Histories;

namespace AspireElection.Tests.Partitions.Histories;

/// <summary>Simulates failing instances, removed keys and dozens of nodes.</summary>
[Suite(TestSuite.Histories)]
public sealed class ScaleTests
{
    [Fact]
    public void A_node_on_which_every_instance_throws_ends_up_with_nothing() => Seeds.Run(
        setup => setup,
        cluster =>
        {
            cluster.Fails = (node, _) => node == 2;
            cluster.StartSettled(2);
            cluster.Start(2);
            cluster.Run(25);

            var samples = Enumerable.Range(0, 40).Count(_ =>
            {
                cluster.Run(1);
                return cluster.Ownership.Runs.Count == 12;
            });

            cluster.Require(cluster.Failures.Count > 0, Checkers.Scenario, "the node never got a partition");
            cluster.Require(samples == 40, Checkers.FailuresMove, $"all partitions ran in {samples} of 40 samples");
        });

    [Fact]
    public void A_key_that_fails_on_every_node_moves_ever_more_seldom() => Seeds.Run(
        setup => setup,
        cluster =>
        {
            cluster.Fails = (_, key) => key == "3";
            for (var node = 0; node < 3; node++)
                cluster.Start(node);
            cluster.Run(60);

            // The delays of 1, 2, 4, 8 and 16 lease durations have passed.
            var moves = cluster.Failures.Zip(cluster.Failures.Skip(1)).Count(p => p.First.Node != p.Second.Node);
            cluster.Require(moves is >= 3 and <= 6, Checkers.FailuresMove, $"the key moved {moves} times");
            cluster.RunUntil(() => cluster.Ownership.Runs.Count == 11, Checkers.EveryPartitionRuns, "the others run");
        });

    [Fact]
    public void Nothing_moves_while_all_instances_fail_on_all_nodes() => Seeds.Run(
        setup => setup,
        cluster =>
        {
            cluster.Fails = (_, _) => true;
            for (var node = 0; node < 3; node++)
                cluster.Start(node);
            cluster.Run(10);

            var owners = cluster.Failures.Distinct().Count();
            cluster.Require(owners == 12, Checkers.FailuresMove, $"12 partitions have had {owners} owners");
        });

    [Fact]
    public void The_node_that_recovers_first_from_a_shared_outage_does_not_keep_all_partitions() => Seeds.Run(
        setup => setup with { Partitions = 40 },
        cluster =>
        {
            cluster.Fails = (_, _) => true;
            for (var node = 0; node < 4; node++)
                cluster.Start(node);
            cluster.Run(4);
            cluster.Fails = (node, _) => node != 0;
            // The node counts as recovered only after its services have lasted for five seconds.
            cluster.Run(9);
            var most = MostOnOneNode();

            cluster.Fails = (_, _) => false;
            cluster.Run(25);

            cluster.Require(most is > 10 and <= 20, Checkers.FailuresMove, $"one node ran {most} of 40 partitions");
            cluster.Require(MostOnOneNode() == 10, Checkers.FailuresMove, "the counts have stayed uneven");

            int MostOnOneNode() => cluster.Ownership.Runs.CountBy(run => run.Process.Index).Max(node => node.Value);
        });

    [Fact]
    public void A_removed_key_is_not_started_again_by_its_successor() => Seeds.Run(
        setup => setup with { HasKeySource = true },
        cluster =>
        {
            cluster.StartSettled(3);
            var starts = cluster.Ownership.Starts;

            cluster.Keys.Clear();
            cluster.Settle();

            cluster.Require(cluster.Ownership.Starts == starts, Checkers.RemovedKeysStayStopped, "a key started again");
        });

    [Fact]
    public void Repeated_outages_of_the_store_do_not_count_as_crashes() => Seeds.Run(
        setup => setup with { Partitions = 4 },
        cluster =>
        {
            cluster.StartSettled(2);
            for (var outage = 0; outage < 5; outage++)
            {
                cluster.Schedule(FaultKind.StoreHang, 0, duration: 1.5);
                cluster.Run(4);
            }

            var leases = cluster.Processes.SelectMany(process => cluster.Keys.Select(process.Services[0].Local.Find));
            cluster.Require(!leases.Any(l => l?.Slot.Current?.IsSuspect == true), Checkers.Scenario, "a suspect");
        });

    /// <summary>With a lease of 2 s, their reports would exceed what one record of the SQL store can take.</summary>
    [Fact]
    public void Forty_nodes_share_the_partitions_with_the_fewest_moves() => Seeds.Run(
        count: 1,
        setup => setup with { MaxNodes = 41, Partitions = 120, HasDefaultLease = true },
        cluster =>
        {
            cluster.StartSettled(40);

            cluster.Kill(7);
            var afterCrash = cluster.Settle();
            cluster.After(0, "node 40 joins", cluster.History.Nodes[40].Start);
            var afterJoin = cluster.Settle();

            cluster.Require(
                (afterCrash, afterJoin) == (3, 3), Checkers.FewestMoves, $"{afterCrash} and {afterJoin} moves");
        });
}
