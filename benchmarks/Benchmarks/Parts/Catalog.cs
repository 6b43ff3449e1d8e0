using System.Globalization;
using AspireElection.Benchmarks.Partitions;

namespace AspireElection.Benchmarks.Parts;

/// <summary>Lists all benchmark parts.</summary>
internal static class Catalog
{
    /// <summary>
    /// The benchmark parts in run order. Those that measure milliseconds run before the Kubernetes API server starts,
    /// because that server is never idle.
    /// </summary>
    public static IReadOnlyList<IPart> All { get; } =
    [
        new IsLeaderCost(),
        new ReadmeCommands(),
        new MigratingStarts(),
        new TenantStarts(),
        new IdleWorkers(),
        new KilledLeaders(),
        new KilledLeaderOfMany(),
        new JobFailovers(),
        new WarmCaches(),
        new BusyJobs(),
        new CatchUps(),
        new OperatorCalls(),
        new RecordStoreFailovers(),
        new SqlStatements(),
        new PartitionMoves("partitions", 110, Subject.OnBothStores(NodeKind.OwnRemote, Subject.ComparedCount)),
        new PartitionMoves("partitions-locks", 80, Subject.OnBothStores(NodeKind.Locks, Subject.ComparedCount)),
        new PartitionMoves("partitions-wolverine", 200, Subject.Wolverines()) { IsConcurrent = true },
        new IdlePartitions(),
        new PartitionTraffic(),
        new PartitionLimits(),
        new Handovers(),
        new UnresponsiveLeaders(),
        new IdleFollowers(),
        new ManyElections(),
    ];

    /// <summary>Prints the name and estimated duration of each benchmark part.</summary>
    public static int Print(Options options)
    {
        var run = new Run(options.Quick, options.Rounds, new Servers());
        foreach (var part in All)
            Console.WriteLine(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{part.Name,-22} {(part.IsQuick ? "quick" : string.Empty),-6} about " +
                    $"{part.Estimate(run).TotalSeconds:0} s"));
        return 0;
    }
}
