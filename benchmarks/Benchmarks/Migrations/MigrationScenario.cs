using AspireElection.Benchmarks.Report;

namespace AspireElection.Benchmarks.Migrations;

/// <summary>A start that is timed with this library and with the tool that it replaces.</summary>
/// <param name="Title">The title of the table's row.</param>
/// <param name="Own">How this library migrates.</param>
/// <param name="Plain">The tool that this library is compared with.</param>
/// <param name="Count">The number of migrations, each of which creates one table.</param>
/// <param name="IsPending">Whether the timed start finds an empty database instead of a migrated one.</param>
internal sealed record MigrationScenario(
    string Title, MigrationTool Own, MigrationTool Plain, int Count, bool IsPending)
{
    public static IReadOnlyList<MigrationScenario> All { get; } =
    [
        new("100 new SQL files", MigrationTool.OwnSqlFiles, MigrationTool.DbUp, 100, IsPending: true),
        new("1,000 new SQL files", MigrationTool.OwnSqlFiles, MigrationTool.DbUp, 1000, IsPending: true),
        new("100 SQL files, nothing pending", MigrationTool.OwnSqlFiles, MigrationTool.DbUp, 100, IsPending: false),
        new("the same, awaited first", MigrationTool.OwnSqlFilesAwaited, MigrationTool.DbUp, 100, IsPending: false),
        new("EF Core, one migration", MigrationTool.OwnContext, MigrationTool.MigrateAsync, 1, IsPending: true),
        new("EF Core, nothing pending", MigrationTool.OwnContext, MigrationTool.MigrateAsync, 1, IsPending: false),
    ];

    public string OwnFigure => Names.Of("Migrations", Names.Own, Title);

    public string PlainFigure => Names.Of("Migrations", $"{Plain}", Title);
}
