using AspireElection.Benchmarks.Migrations;

namespace AspireElection.Benchmarks.Report;

/// <summary>Formats the startup times with migrations, and describes how they were measured.</summary>
internal sealed class MigrationsTable(Findings findings)
{
    /// <summary>The text of this part in <see cref="MethodPage"/>.</summary>
    public const string Method = """
        [`MigratingApp`](MigratingApp/Startups.cs) is timed from the start of its process until Kestrel listens, which
        includes JIT compilation. It is the only replica, and logs in to a local PostgreSQL with a password. Each round
        runs both tools, in alternating order, and each on a new database. The ratio is that of the two medians.

        - Each **SQL file** creates a table with a primary key. DbUp uses `WithTransactionPerScript`, and logs nothing.
        - The **EF Core** model has one entity and one migration. The election uses `UseDbContext`.
        - With **nothing pending**, an earlier process has migrated the database and stopped gracefully.
        - **Awaited first,** the application calls `WaitForJobAsync("migrations")` before it starts its host.
        """;

    /// <summary>The section of the benchmark page.</summary>
    public string Section => $"""
        ## A start with migrations

        {TextTable.Of(["start", $"{Names.Own}:", "plain tool:", "ratio:"], MigrationScenario.All.Select(FormatRow))}

        {findings.Caption(MigrationScenario.All.Select(scenario => scenario.OwnFigure))}

        Each figure is the time [until a new process listens](../../benchmarks/README.md#a-start-with-migrations).
        If something is pending, {Names.Own} first acquires a lease, and fences each SQL file.
        """;

    private string[] FormatRow(MigrationScenario scenario)
    {
        var own = findings.Find(scenario.OwnFigure);
        var plain = findings.Find(scenario.PlainFigure);
        var plainCell = $"{scenario.Plain}: {FiguresTable.Cell(plain)}";
        return [scenario.Title, FiguresTable.Cell(own), plainCell, Numbers.Text(own?.Ratio)];
    }
}
