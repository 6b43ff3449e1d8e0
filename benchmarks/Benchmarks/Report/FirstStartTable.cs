namespace AspireElection.Benchmarks.Report;

/// <summary>Formats the times of the README's commands, and describes how they were measured.</summary>
internal sealed class FirstStartTable(Findings findings)
{
    public const string FirstStart = "`dotnet run --project AppHost`, first start";
    public const string SecondStart = "`dotnet run --project AppHost`, second start";
    public const string EmptyApplication = "an empty Aspire application, second start";
    public const string Tests = "`dotnet test`";

    /// <summary>The text of this part in <see cref="MethodPage"/>.</summary>
    public const string Method = """
        The commands run once each, in this order, in a fresh clone with empty NuGet caches. The times include
        building, and restoring from a nearby package mirror, so a slower source adds to them. The demo uses
        `--servers embedded`, as on a machine with only the SDK, and has started when a worker serves `/products`.
        The empty Aspire application, in `benchmarks/EmptyApplication`, also has three workers and a page, but each has
        only one empty endpoint, and there are no servers.
        """;

    private static readonly string[] s_figures = [FirstStart, SecondStart, EmptyApplication, Tests];

    /// <summary>The section of the benchmark page.</summary>
    public string Section => $"""
        ## The first start

        {TextTable.Of(["command", "time:"], s_figures.Select(FormatRow))}

        {findings.Caption(s_figures)}

        The times include [restoring and building a fresh clone](../../benchmarks/README.md#the-first-start).
        """;

    private string[] FormatRow(string figure) => [figure, FiguresTable.Cell(findings.Find(figure))];
}
