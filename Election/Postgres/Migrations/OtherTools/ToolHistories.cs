using AspireElection.Stores.Postgres;
using Npgsql;

namespace AspireElection.Migrations;

/// <summary>Reads the histories that other migration tools keep on the search path.</summary>
internal static class ToolHistories
{
    private const string FindTables = """
        SELECT c.oid::regclass::text, relname::text, string_agg(attname, ',')
        FROM pg_class c JOIN pg_attribute ON attrelid = c.oid
        WHERE relkind = 'r' AND attname = ANY ($1::text::name[])
            AND relnamespace IN (SELECT oid FROM pg_namespace WHERE nspname = ANY (current_schemas(false)))
            AND pg_table_is_visible(c.oid) AND has_table_privilege(c.oid, 'SELECT')
        GROUP BY 1, 2 ORDER BY 1
        """;

    public static async Task<List<ToolHistory>> ReadAsync(
        NpgsqlDataSource database, CancellationToken cancellationToken)
    {
        using var untraced = Untraced.Start("migrations");
        await using var connection = await database.OpenWritableAsync(cancellationToken);
        // The application's data source may lack Npgsql's support for arrays.
        var columns = $"{{{string.Join(',', MigrationTool.All.SelectMany(tool => tool.Columns))}}}";
        var tables = await connection.QueryAsync(
            [Sql.Command(FindTables, columns)],
            row => new Table(row.GetString(0), ToolOf(row.GetString(1), row.GetString(2).Split(','))),
            cancellationToken);
        List<ToolHistory> histories = [];
        foreach (var (table, tool) in tables)
        {
            if (tool is not null)
                histories.Add(new(tool, table, await ReadRowsAsync(connection, tool, table, cancellationToken)));
        }

        return histories;
    }

    private static MigrationTool? ToolOf(string table, string[] columns) => MigrationTool.All
        .FirstOrDefault(tool => (tool.Table ?? table) == table && tool.Columns.All(columns.Contains));

    private static Task<List<ToolHistory.Row>> ReadRowsAsync(
        NpgsqlConnection connection, MigrationTool tool, string table, CancellationToken cancellationToken)
    {
        var query = $"WITH history AS (TABLE {table}) " +
            $"SELECT name::text, version::text, is_baseline FROM ({tool.Query}) files (name, version, is_baseline)";
        return connection.QueryAsync(
            [new(query)],
            row => new ToolHistory.Row(row[0] as string, row[1] as string, row[2] is true),
            cancellationToken);
    }

    private sealed record Table(string Name, MigrationTool? Tool);
}
