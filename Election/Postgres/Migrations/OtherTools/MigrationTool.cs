using AspireElection.Jobs;

namespace AspireElection.Migrations;

/// <summary>Describes the history table of another tool. Most tools let the user choose that table's name.</summary>
/// <param name="Name">The tool's name, for display.</param>
/// <param name="Columns">The columns that identify the table.</param>
/// <param name="Query">
/// Selects the name and the version of each applied file, and whether the row also covers all lower versions. The
/// table is called <c>history</c>.
/// </param>
internal sealed record MigrationTool(string Name, string[] Columns, string Query)
{
    /// <summary>The first tool that matches a table is the one that has written it.</summary>
    public static IReadOnlyList<MigrationTool> All { get; } =
    [
        new("DbUp", ["scriptname"], "SELECT scriptname, NULL, false FROM history"),
        new("Flyway", ["installed_rank", "version", "type", "script", "success"], """
            SELECT script, version, type LIKE '%BASELINE' FROM (
                SELECT DISTINCT ON (coalesce(version, script)) * FROM history WHERE success
                ORDER BY coalesce(version, script), installed_rank DESC) latest
            WHERE type NOT LIKE 'UNDO%' AND type NOT IN ('DELETE', 'SCHEMA')
            """),
        new("goose", ["id", "version_id", "is_applied"], """
            SELECT NULL, version_id, false FROM (
                SELECT DISTINCT ON (version_id) * FROM history ORDER BY version_id, id DESC) latest
            WHERE is_applied AND version_id > 0
            """)
        {
            HasFormat = file => Mentions(file, "+goose"),
        },
        new("golang-migrate", ["version", "dirty"], "SELECT NULL, version, true FROM history")
        {
            Table = "schema_migrations",
            HasFormat = file => file.File.EndsWith(".up.sql", StringComparison.OrdinalIgnoreCase),
        },
        new("dbmate", ["version"], "SELECT NULL, version, false FROM history")
        {
            Table = "schema_migrations",
            HasFormat = file => Mentions(file, "migrate:up"),
        },
        new("sql-migrate", ["id", "applied_at"], "SELECT id, NULL, false FROM history") { Table = "gorp_migrations" },
        new("node-pg-migrate", ["name", "run_on"], "SELECT name || '.sql', NULL, false FROM history")
        {
            Table = "pgmigrations",
        },
        new("Liquibase", ["filename", "orderexecuted"], "SELECT filename, NULL, false FROM history"),
    ];

    /// <summary>The table's name, if an application's own table could have the same columns.</summary>
    public string? Table { get; private init; }

    /// <summary>Whether a file has what only this tool needs, so that it was written for it.</summary>
    public Func<SqlMigration, bool> HasFormat { get; private init; } = _ => false;

    private static bool Mentions(SqlMigration file, string word) =>
        file.Text.Excerpts().Any(text => text.Contains(word, StringComparison.OrdinalIgnoreCase));
}
