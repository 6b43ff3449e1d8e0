using AspireElection.Benchmarks.Partitions;
using AspireElection.Benchmarks.Report;

namespace AspireElection.Benchmarks.Parts;

/// <summary>Repeats a measurement of many partitions or nodes for up to three rounds.</summary>
internal sealed class PartitionScale(string name, int secondsPerRound, Func<Run, Task> measure) : IPart
{
    // The subjects of a group run concurrently. Both peers need PostgreSQL.
    private static readonly Subject[][] s_sqlGroups =
    [
        [
            .. Subject.OnSql(512),
            new(Names.Postgres, NodeKind.Wolverine, 512),
            new(Names.Postgres, NodeKind.Locks, 512),
        ],
        // Starting one of these takes two cores, so it must not run beside the other.
        .. Subject.OnSql(4_096).Chunk(1),
    ];

    public static Subject[] SqlSubjects { get; } = [.. s_sqlGroups.SelectMany(group => group)];

    public static Subject[] NodeSubjects { get; } =
    [
        .. ((string[])[Names.Redis, Names.Postgres, Names.MariaDb])
            .Select(store => new Subject(store, NodeKind.Own, 2_000) { IsSlow = true }),
    ];

    public string Name => name;

    public static async Task MeasureSqlAsync(Run run)
    {
        foreach (var subjects in s_sqlGroups)
            await IdlePartitions.MeasureAsync(run, subjects);
    }

    public static async Task MeasureNodesAsync(Run run)
    {
        foreach (var subject in NodeSubjects)
        {
            await run.TryAsync(
                subject.FigureName(PartitionNames.Remaining), () => ManyNodes.MeasureAsync(run, subject));
        }
    }

    public TimeSpan Estimate(Run run) => TimeSpan.FromSeconds(secondsPerRound * Rounds(run));

    public async Task MeasureAsync(Run run)
    {
        for (var round = 0; round < Rounds(run); round++)
        {
            var earlier = run.Figures.ToDictionary(figure => figure.Name);
            await measure(run);
            // A figure replaces that of the previous round, so it takes over its values.
            foreach (var figure in run.Figures.ToList())
            {
                if (earlier.GetValueOrDefault(figure.Name) is { } previous && !ReferenceEquals(previous, figure))
                    run.Add(figure with { Values = [.. previous.Values, .. figure.Values] });
            }
        }
    }

    private static int Rounds(Run run) => Math.Min(run.Rounds, 3);
}
