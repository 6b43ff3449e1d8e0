using System.Data.Common;
using AspireElection.Stores.Sql;
using Microsoft.Data.SqlClient;
using Microsoft.Data.Sqlite;
using MySqlConnector;
using Npgsql;

namespace AspireElection.FaultNodes;

/// <summary>A SQL database, which a test passes to a node as <c>Dialect:connection string</c>.</summary>
internal sealed record SqlLocation(SqlDialect Dialect, string ConnectionString)
{
    /// <summary>The store's table. Other tests may use the default one in the same SQL Server database.</summary>
    public const string RecordsTable = "fault_records";

    public static SqlLocation Parse(string text)
    {
        var parts = text.Split(':', 2);
        return new(Enum.Parse<SqlDialect>(parts[0]), parts[1]);
    }

    public static void Configure(SqlStoreOptions options) => options.Table = RecordsTable;

    public string Format() => $"{Dialect}:{ConnectionString}";

    public DbConnection CreateConnection() => Dialect switch
    {
        SqlDialect.SqlServer => new SqlConnection(ConnectionString),
        SqlDialect.MySql => new MySqlConnection(ConnectionString),
        SqlDialect.Sqlite => new SqliteConnection(ConnectionString),
        _ => new NpgsqlConnection(ConnectionString),
    };
}
