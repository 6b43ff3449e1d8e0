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
        [new("200 databases", 200, HasSchemas: false), new("2,000 schemas", 2000, HasSchemas: true)];

    public string FigureOf(MigrationTool tool, string measurement) =>
        Names.Of("Tenants", tool == MigrationTool.OwnTenants ? Names.Own : $"{tool}", $"{Title}, {measurement}");
}
