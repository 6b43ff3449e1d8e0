using AspireElection.Tests.Partitions.Histories;

namespace AspireElection.Tests.Mutants;

/// <summary>Defects of partitioned services, each with the scenario and the checker that must detect it.</summary>
internal static class PartitionMutants
{
    private const string Balancer = "Core/Partitions/Planning/Balancer.cs";
    private const string Planner = "Core/Partitions/Planning/Planner.cs";
    private const string LocalPartitions = "Core/Partitions/Owning/LocalPartitions.cs";
    private const string PartitionLease = "Core/Partitions/Owning/PartitionLease.cs";

    public static IReadOnlyList<(TestedMutant Tested, string Checker)> All { get; } =
    [
        InMoveTests(
            "After_a_wipe_no_node_acquires_a_partition_that_its_owner_still_trusts",
            Checkers.AtMostOneOwner,
            new("no hold-off after a wipe", "a node acquires a lease that a disconnected owner still trusts",
                new Edit(PartitionLease, "if (MayStoreHaveLostLease(", "if (false && MayStoreHaveLostLease("))),
        InMoveTests(
            "A_join_moves_only_the_share_of_the_new_node",
            Checkers.FewestMoves,
            new("release with another node in the queue", "the former successor acquires it, so it moves twice",
                new Edit(LocalPartitions, "return roster.Responsive.Has", "return true || roster.Responsive.Has"))),
        InMoveTests(
            "A_crash_moves_only_the_partitions_of_that_node",
            Checkers.FewestMoves,
            new("an heir gives up what it inherits", "the plan still names the dead owner, so the partition flaps",
                new Edit(
                    LocalPartitions,
                    "if (lease.IsHeld) return true;",
                    "if (lease.IsHeld) return plan.Assignments[position.Slot] is var slot && " +
                    "(slot.IsMoving || slot.Owner == service.Self);"))),
        InMoveTests(
            "A_join_moves_only_the_share_of_the_new_node",
            Checkers.CountsAreEven,
            new("no balancing", "a newcomer never gets work", new Edit(Balancer, "balancer.EvenOut(isSettled);", ""))),
        InMoveTests(
            "A_join_moves_only_the_share_of_the_new_node",
            Checkers.NothingMovesAtRest,
            new("an unchanged plan is written again", "every node keeps reading and applying it",
                new Edit(Planner, "return isSame ? null : (next, moves);", "return (next, moves);"))),
        InMoveTests(
            "A_failing_key_source_moves_nothing",
            Checkers.EveryPartitionRuns,
            new("a failing key source lists no keys", "an outage of the tenant database stops all work",
                new Edit(
                    "Core/Partitions/Planning/KeySource.cs",
                    "new KeyList(null,",
                    "new KeyList(new Dictionary<string, PartitionKey>(),"),
                new Edit(LocalPartitions, "return plan.KeyError is not null && lease.IsHeld;", "return false;"))),
        InReportedFailureTests(
            "While_scaling_the_old_owner_drains_before_the_new_one_starts",
            Checkers.WorkEndsBeforeHandover,
            new("a handover does not wait for the service", "the new owner starts while the old one drains",
                new Edit("Core/Candidates/Leading/LeaderTasks.cs", "IsDrained => ", "IsDrained => true || "),
                // Otherwise the simulated service would stop as soon as its term ends.
                new Edit("Core/Candidates/Leadership.cs", "Lost => _lost.Token;", "Lost => CancellationToken.None;"))),
        InReportedFailureTests(
            "A_node_keeps_to_its_maximum_although_many_leases_become_free_together",
            Checkers.MaxPerNodeHolds,
            new("only the plan enforces the maximum", "a successor of several failed nodes inherits too much",
                new Edit(LocalPartitions, "(ref _admitted) <= service.MaxPerNode", "(ref _admitted) > 0"))),
    ];

    private static (TestedMutant, string) InMoveTests(string test, string checker, Mutant mutant) =>
        (new TestedMutant(mutant, TestClass.MoveTests, test), checker);

    private static (TestedMutant, string) InReportedFailureTests(string test, string checker, Mutant mutant) =>
        (new TestedMutant(mutant, TestClass.ReportedFailureTests, test), checker);
}
