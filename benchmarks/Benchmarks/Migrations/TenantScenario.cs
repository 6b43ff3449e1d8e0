using AspireElection.Benchmarks.Report;

namespace AspireElection.Benchmarks.Migrations;

/// <summary>A start that finds one new migration in each tenant's database or schema.</summary>
/// <param name="Title">The title of the table's rows.</param>
/// <param name="Count">The number of tenants.</param>
/// <param name="HasSchemas">Whether the tenants are schemas of one database.</param>
internal sealed record TenantScenario(string Title, int Count, bool HasSchemas)
{
    public const string Time = "start", Connections = "most connections", Memory = "memory";

    public static IReadOnlyList<TenantScenario> All { get; } =
    [
        new("200 databases", 200, HasSchemas: false),
        new("200 databases, a migration of 200 ms", 200, HasSchemas: false) { IsSlow = true },
        new("2,000 schemas", 2000, HasSchemas: true),
    ];

    /// <summary>Whether the migration waits, as for a server on another machine that changes real data.</summary>
    public bool IsSlow { get; init; }

    public string FigureOf(MigrationTool tool, string measurement) =>
        Names.Of("Tenants", tool == MigrationTool.OwnTenants ? Names.Own : $"{tool}", $"{Title}, {measurement}");
}
