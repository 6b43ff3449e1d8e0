using AspireElection.Benchmarks.Processes;

namespace AspireElection.Benchmarks.Report;

/// <summary>A row of the table of the SQL and Azure Blob stores, and the limit that its figure should meet.</summary>
/// <param name="Store">The display name of the server.</param>
/// <param name="Measurement">What is measured.</param>
/// <param name="Limit">The largest acceptable value in the figure's unit, or null if there is none.</param>
/// <param name="IsWorstCase">Whether the row is about the slowest round instead of the median.</param>
internal sealed record Target(string Store, string Measurement, double? Limit, bool IsWorstCase = false)
{
    public static IReadOnlyList<Target> All { get; } =
    [
        new(Names.MariaDb, Names.Resigned, 300),
        new(Names.MariaDb, Names.Killed, null),
        new(Names.MariaDb, Names.Killed, Elector.LeaseDuration.TotalMilliseconds + 500, IsWorstCase: true),
        new(Names.MariaDb, Names.StatementsOfOne, 8),
        new(Names.MariaDb, Names.StatementsOfMany, 150),
        new(Names.MariaDb, Names.StatementsPerNodeOfTen, null),
        new(Names.MariaDb, Names.StatementsPerNodeOfHundred, null),
        new(Names.MariaDb, Names.StatementsGrowth, 2),
        new(Names.Azurite, Names.Resigned, 1200),
        new(Names.Azurite, Names.Killed, null),
    ];

    public string Title => $"{Store}: {Measurement}{(IsWorstCase ? ", slowest round" : string.Empty)}";

    /// <summary>Records a warning for each figure of a benchmark part that exceeds its limit.</summary>
    public static void ReportMissed(Run run, string part)
    {
        var missed =
            from row in Row.Of(run.Figures)
            from target in All
            where row.Part == part && row.Figure == Names.Of(target.Store, Names.Own, target.Measurement)
            let value = target.GetValue(row)
            where value > target.Limit
            select $"{target.Title} is {Numbers.Text(value)}; the target is {Numbers.Text(target.Limit)}";
        foreach (var message in missed)
            run.ReportWarning(message);
    }

    public double GetValue(Row row) => IsWorstCase ? row.Worst : row.Median;
}
