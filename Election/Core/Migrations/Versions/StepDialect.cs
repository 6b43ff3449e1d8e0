using System.Data.Common;

namespace AspireElection.Migrations;

/// <summary>What differs between the servers in the statements of <see cref="StepTable"/>.</summary>
/// <param name="TextType">The type of a text column without a limit.</param>
/// <param name="FindTable">
/// A query that returns a row if the table exists. If the server has schemas, its parameter is the table's schema.
/// </param>
/// <param name="ListTables">
/// A query for the schemas and names of all tables that are not the server's or an extension's.
/// </param>
internal sealed record StepDialect(string TextType, string FindTable, string ListTables)
{
    private const string Table = StepTable.Name;

    private static readonly StepDialect Postgres = new(
        "text",
        $"""
        SELECT 1 FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
        WHERE nspname = $1::name AND relname = '{Table}'
            AND has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(c.oid, 'SELECT')
        """,
        """
        SELECT nspname::text, relname::text FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
        WHERE relkind IN ('r', 'p') AND nspname <> 'information_schema' AND NOT starts_with(nspname, 'pg_')
            AND NOT EXISTS (SELECT FROM pg_depend WHERE (classid, objid, deptype) = (c.tableoid, c.oid, 'e'))
        """)
    {
        ListSearchPath = "SELECT unnest(current_schemas(false))::text",
        FindSchema = "SELECT 1 FROM pg_namespace WHERE nspname = $1::name",
    };

    private static readonly StepDialect MySql = new(
        "text CHARACTER SET utf8mb4",
        $"SELECT 1 FROM information_schema.tables WHERE table_schema = DATABASE() AND table_name = '{Table}'",
        "SELECT '', CAST(table_name AS char) FROM information_schema.tables WHERE table_schema = DATABASE()");

    private static readonly StepDialect SqlServer = new(
        "nvarchar(max)",
        $"SELECT 1 FROM sys.tables WHERE schema_id = SCHEMA_ID(@p0) AND name = N'{Table}'",
        "SELECT SCHEMA_NAME(schema_id), name FROM sys.tables WHERE is_ms_shipped = 0")
    {
        ListSearchPath = "SELECT name FROM sys.schemas WHERE name IN (SCHEMA_NAME(), N'dbo') " +
            "ORDER BY CASE WHEN name = SCHEMA_NAME() THEN 0 ELSE 1 END",
        FindSchema = "SELECT 1 WHERE SCHEMA_ID(@p0) IS NOT NULL",
    };

    public static StepDialect Sqlite { get; } = new(
        "text",
        $"SELECT 1 FROM sqlite_master WHERE name = '{Table}'",
        "SELECT '', name FROM sqlite_master WHERE type = 'table' AND substr(name, 1, 7) <> 'sqlite_'");

    /// <summary>
    /// A query for the schemas in which an unqualified name is resolved, in order. Null if the server has no schemas.
    /// </summary>
    public string? ListSearchPath { get; private init; }

    /// <summary>A query that returns a row if its parameter names a schema. Null if the server has none.</summary>
    public string? FindSchema { get; private init; }

    /// <summary>Npgsql rewrites named parameters, and an application can turn that off.</summary>
    public bool HasNamedParameters => !ReferenceEquals(this, Postgres);

    /// <summary>Returns null for another driver, or for a wrapper such as a profiler's.</summary>
    public static StepDialect? Of(DbConnection connection) => connection.GetType().Name.ToUpperInvariant() switch
    {
        "NPGSQLCONNECTION" => Postgres,
        "MYSQLCONNECTION" => MySql,
        "SQLCONNECTION" => SqlServer,
        "SQLITECONNECTION" => Sqlite,
        _ => null,
    };

    /// <summary>Returns the table's name for a statement. An empty schema leaves it unqualified.</summary>
    public string TableIn(string schema) => schema.Length == 0 ? Table : $"{Delimit(schema)}.{Table}";

    public string Delimit(string name) => ReferenceEquals(this, SqlServer)
        ? $"[{name.Replace("]", "]]", StringComparison.Ordinal)}]"
        : $"\"{name.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    /// <summary>The drivers of MySQL and SQL Server put their error numbers into the exception's data.</summary>
    /// <param name="exception">What resolving or opening a connection has thrown.</param>
    /// <param name="server">That connection, or null if it could not be resolved.</param>
    /// <param name="cancellationToken">Cancels the query that SQL Server needs.</param>
    public static async Task<bool> IsDatabaseMissingAsync(
        Exception? exception, StepServer? server, CancellationToken cancellationToken) => exception switch
        {
            null => false,
            DbException { SqlState: "3D000" } => true,
            DbException when exception.Data["Server Error Code"] is 1049 => true,
            DbException when exception.Data["HelpLink.EvtID"] is "4060" =>
                server is { Connection: ICloneable } && await IsUnknownToMasterAsync(server, cancellationToken),
            _ => await IsDatabaseMissingAsync(exception.InnerException, server, cancellationToken),
        };

    /// <summary>SQL Server has the same error for a database that is recovering or being restored.</summary>
    private static async Task<bool> IsUnknownToMasterAsync(StepServer server, CancellationToken cancellationToken)
    {
        await using var master = (DbConnection)((ICloneable)server.Connection).Clone();
        master.ConnectionString = $"{server.ConnectionString};Initial Catalog=master";
        await master.OpenAsync(cancellationToken);
        await using var command = master.CreateCommand();
        var database = server.Connection.Database.Replace("'", "''", StringComparison.Ordinal);
        command.CommandText = $"SELECT DB_ID(N'{database}')";
        return await command.ExecuteScalarAsync(cancellationToken) is DBNull;
    }
}

/// <summary>A connection that has not been opened yet.</summary>
internal sealed class StepServer(DbConnection connection)
{
    public DbConnection Connection => connection;

    /// <summary>SqlClient omits the password after the first attempt to open the connection.</summary>
    public string ConnectionString { get; } = connection.ConnectionString;
}
