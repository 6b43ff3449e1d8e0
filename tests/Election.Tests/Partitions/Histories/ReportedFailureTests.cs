using AspireElection.Partitions;
using AspireElection.Tests.Histories;

namespace AspireElection.Tests.Partitions.Histories;

/// <summary>Failures that users of other systems have reported. The checkers run in every scenario.</summary>
[Suite(TestSuite.Slow)]
public sealed class ReportedFailureTests
{
    /// <summary>Event Hubs processor, Akka.NET sharding: two owners while scaling.</summary>
    [Fact]
    public void While_scaling_the_old_owner_drains_before_the_new_one_starts() => Seeds.Run(
        setup => setup with { Partitions = 6, DrainTime = 1.2 },
        cluster =>
        {
            cluster.StartSettled(1);
            cluster.Start(1);
            cluster.Schedule(FaultKind.Join, 2, after: 0.7);
            cluster.Schedule(FaultKind.Leave, 0, after: 2);
            cluster.Run(2);
            cluster.Settle();
        });

    /// <summary>Wolverine, Akka: constant reassignment during a rolling update.</summary>
    [Fact]
    public void A_rolling_update_moves_each_partition_at_most_twice_on_average() => Seeds.Run(
        setup => setup,
        cluster =>
        {
            const int Nodes = 4;
            cluster.StartSettled(Nodes);
            var before = cluster.Ownership.Starts;
            var (overlap, pause) = (cluster.Random.Pick(0.05, 0.2, 0.35, 0.6, 1), cluster.Random.Pick(0.02, 0.2, 1));
            for (var node = 0; node < Nodes; node++)
            {
                cluster.Start(Nodes + node);
                cluster.Run(overlap);
                cluster.Stop(node);
                cluster.Run(pause);
            }

            cluster.Settle();
            var moves = cluster.Ownership.Starts - before;
            cluster.Require(
                moves <= 2 * cluster.Keys.Count,
                Checkers.FewestMoves,
                $"{moves} moves with an overlap of {overlap} and a pause of {pause} lease durations");
        });

    /// <summary>Event Hubs, ShardWorker: a newcomer never gets work.</summary>
    [Fact]
    public void A_newcomer_gets_its_share_although_another_node_keeps_restarting() => Seeds.Run(
        setup => setup with { Partitions = 6 },
        cluster =>
        {
            cluster.StartSettled(1);
            cluster.Start(1);
            for (var restart = 0; restart < 28; restart++)
            {
                cluster.Start(2);
                cluster.Run(0.2);
                cluster.Stop(2);
                cluster.Run(0.1);
            }

            var count = cluster.Ownership.CountOf(cluster.Processes.Single(process => process.Index == 1));
            cluster.Require(count >= 2, Checkers.Scenario, $"the newcomer runs {count} partitions");
        });

    /// <summary>Wolverine: the last node takes everything and falls over.</summary>
    [Fact]
    public void The_last_node_keeps_to_its_maximum_and_reports_what_is_left_over() => Seeds.Run(
        setup => setup with { Partitions = 6, MaxPerNode = 3 },
        cluster =>
        {
            cluster.StartSettled(3);
            cluster.Kill(0);
            cluster.Kill(1);
            cluster.Settle();
            var map = cluster.Available.Single().Services[0].Map;
            cluster.Require(
                map.Partitions.Count(partition => partition.Owner is null) == 3 && map.Problems.Count > 0,
                Checkers.Scenario,
                "the map does not show the partitions without an owner");
        });

    /// <summary>All leases expire in the outage, so the last node gets them before it can leave a queue.</summary>
    [Fact]
    public void A_node_keeps_to_its_maximum_although_many_leases_become_free_together() => Seeds.RunWithCrashes(
        setup => setup with { Partitions = 12, MaxPerNode = 6 },
        cluster =>
        {
            cluster.StartSettled(3);
            cluster.Kill(0);
            cluster.Kill(1);
            cluster.Schedule(FaultKind.StoreHang, 0, duration: 1.5);
            cluster.Run(1.5);
            cluster.OutlastLostRequests();
            cluster.Settle();
        });

    /// <summary>Wolverine: assigned but never started.</summary>
    [Fact]
    public void A_partition_is_shown_as_running_only_once_its_service_has_started() => Seeds.Run(
        setup => setup with { Partitions = 4, StartTime = 2 },
        cluster =>
        {
            cluster.Start(0);
            cluster.Start(1);
            foreach (var status in (PartitionStatus[])[PartitionStatus.Owned, PartitionStatus.Running])
            {
                cluster.Run(1.5);
                var shown = cluster.Available.SelectMany(p => p.Services[0].Map.Partitions)
                    .Select(p => p.Status).ToList();
                cluster.Require(
                    shown.SequenceEqual(Enumerable.Repeat(status, 8)),
                    Checkers.Scenario,
                    $"the maps show {string.Join(", ", shown)} instead of {status}");
            }
        });

    /// <summary>Akka.NET: a lost message stalls a move for minutes.</summary>
    [Fact]
    public void A_move_completes_although_its_messages_were_lost() => Seeds.Run(
        setup => setup with { Partitions = 6 },
        cluster =>
        {
            cluster.StartSettled(2);
            cluster.Start(2);
            // The moves begin after the settling time.
            cluster.Run(cluster.Random.Between(0.4, 0.7));
            var kind = cluster.Random.Pick(FaultKind.LostRequests, FaultKind.LostReplies, FaultKind.LostNotifications);
            cluster.History.Schedule(
                new Fault(kind, cluster.Now, cluster.Ticks(0.2), 0b111, cluster.Ticks(0.1), Probability: 1));
            cluster.Run(0.2);
            cluster.OutlastLostRequests();
            cluster.Settle();
        });

    /// <summary>Wolverine: one kind of work all on one node.</summary>
    [Fact]
    public void Each_service_is_spread_and_the_remainders_go_to_different_nodes() => Seeds.Run(
        setup => setup with { Partitions = 4, Services = 3 },
        cluster =>
        {
            cluster.StartSettled(3);
            var counts = cluster.Available.ConvertAll(cluster.Ownership.CountOf);
            cluster.Require(counts is [4, 4, 4], Checkers.Scenario, $"the nodes run {string.Join(", ", counts)}");
        });
}
