using AspireElection.Benchmarks.Migrations;

namespace AspireElection.Benchmarks.Report;

/// <summary>Formats the starts that migrate many tenants, and describes how they were measured.</summary>
internal sealed class TenantsTable(Findings findings)
{
    /// <summary>The text of this part in <see cref="MethodPage"/>.</summary>
    public const string Method = """
        The same application finds one new EF Core migration in each tenant's database or schema. It has
        `AddTenantMigrations` with its default options and an election on that server, or a loop that calls
        `MigrateAsync` and clears the tenant's pool. The connections are counted every 100 ms, and include the
        election's. The memory is the process's private memory when it listens.

        The migration creates one table, so both are limited by the cores that they share with the server. In
        the rows with a migration of 200 ms, a trigger also sleeps for that long. Npgsql keeps a pool and the
        types for each connection string, which is why the memory of both grows with the tenants.
        """;

    private static readonly string[] s_measurements =
        [TenantScenario.Time, TenantScenario.Connections, TenantScenario.Memory];

    /// <summary>The section of the benchmark page with its trailing blank line, or empty if it has no figure.</summary>
    public string Section => !OwnFigures.Any(figure => findings.Find(figure) is not null) ? "" : $"""
        ## A start with many tenants

        {TextTable.Of(["measurement", $"{Names.Own}:", "a loop over `MigrateAsync`:", "ratio:"], Rows)}

        {findings.Caption(OwnFigures)}

        Each tenant has [one new migration](../../benchmarks/README.md#a-start-with-many-tenants).


        """;

    private static IEnumerable<string> OwnFigures =>
        from scenario in TenantScenario.All
        from measurement in s_measurements
        select scenario.FigureOf(MigrationTool.OwnTenants, measurement);

    private IEnumerable<string[]> Rows =>
        from scenario in TenantScenario.All
        from measurement in s_measurements
        let own = findings.Find(scenario.FigureOf(MigrationTool.OwnTenants, measurement))
        let loop = findings.Find(scenario.FigureOf(MigrationTool.MigrateAsyncLoop, measurement))
        select new[]
        {
            $"{scenario.Title}, {measurement}",
            FiguresTable.Cell(own),
            FiguresTable.Cell(loop),
            Numbers.Text(own?.Ratio),
        };
}
