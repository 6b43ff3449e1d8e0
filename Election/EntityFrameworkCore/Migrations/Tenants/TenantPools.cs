using System.Collections.Concurrent;
using System.Data.Common;
using System.Reflection;

namespace AspireElection.Migrations;

/// <summary>
/// Closes the idle connections of a tenant's pool. A driver has a pool for each connection string, and keeps its
/// connections for minutes, so a pass over all tenants would exhaust the server.
/// </summary>
internal sealed class TenantPools
{
    private static readonly PropertyInfo? DataSource = Type.GetType("Npgsql.NpgsqlConnection, Npgsql")
        ?.GetProperty("NpgsqlDataSource", BindingFlags.Instance | BindingFlags.NonPublic);

    private static readonly MethodInfo? ClearDataSource =
        Type.GetType("Npgsql.NpgsqlDataSource, Npgsql")?.GetMethod("Clear", []);

    /// <summary>By the hash code of a connection string, the first key that has used it.</summary>
    private readonly ConcurrentDictionary<int, string> _firstUsers = [];

    /// <summary>Returns the function that clears the pool of a key's connection, unless tenants share it.</summary>
    public Action<DbConnection> Of(string key) => connection =>
    {
        if (_firstUsers.GetOrAdd(connection.ConnectionString.GetHashCode(StringComparison.Ordinal), key) == key)
            Clear(connection);
    };

    private static void Clear(DbConnection connection)
    {
        var type = connection.GetType();
        // Npgsql's ClearPool misses the pool of a data source, which EF Core may have created.
        var source = type == DataSource?.DeclaringType ? DataSource.GetValue(connection) : null;
        if (source is not null && ClearDataSource is not null)
            ClearDataSource.Invoke(source, []);
        else
            type.GetMethod("ClearPool", BindingFlags.Public | BindingFlags.Static, [type])?.Invoke(null, [connection]);
    }
}
