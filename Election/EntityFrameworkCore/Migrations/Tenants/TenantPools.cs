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
    /// <summary>By the hash code of a connection string, the first key that has used it.</summary>
    private readonly ConcurrentDictionary<int, string> _firstUsers = [];

    /// <summary>Returns the function that clears the pool of a connection of the key, unless tenants share it.</summary>
    public Action<DbConnection> Of(string key) => connection =>
    {
        if (_firstUsers.GetOrAdd(connection.ConnectionString.GetHashCode(StringComparison.Ordinal), key) == key)
            Clear(connection);
    };

    /// <summary>Npgsql's <c>ClearPool</c> misses the pool of a data source, which EF Core may have created.</summary>
    private static void Clear(DbConnection connection)
    {
        const BindingFlags Flags = BindingFlags.Instance | BindingFlags.NonPublic | BindingFlags.Public;
        var type = connection.GetType();
        var source = type.GetProperty("NpgsqlDataSource", Flags)?.GetValue(connection);
        if (source?.GetType().GetMethod("Clear", Flags, []) is { } clear)
            clear.Invoke(source, []);
        else
            type.GetMethod("ClearPool", BindingFlags.Public | BindingFlags.Static, [type])?.Invoke(null, [connection]);
    }
}
