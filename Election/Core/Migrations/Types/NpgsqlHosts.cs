using System.Data.Common;
using System.Reflection;

namespace AspireElection.Migrations;

/// <summary>
/// Finds the pools behind an Npgsql data source with several hosts. Each pool has its own list of types, which Npgsql's
/// reload misses.
/// </summary>
internal static class NpgsqlHosts
{
    private const BindingFlags Internal = BindingFlags.Instance | BindingFlags.NonPublic;

    private static readonly MethodInfo? WithTargetSession =
        Type.GetType("Npgsql.NpgsqlMultiHostDataSource, Npgsql")?.GetMethod("WithTargetSession");

    private static readonly PropertyInfo? Connector =
        Type.GetType("Npgsql.NpgsqlConnection, Npgsql")?.GetProperty("Connector", Internal);

    private static readonly PropertyInfo? Pool =
        Type.GetType("Npgsql.Internal.NpgsqlConnector, Npgsql")?.GetProperty("DataSource", Internal);

    public static bool OffersChoice(DbDataSource source) =>
        WithTargetSession?.DeclaringType!.IsInstanceOfType(source) == true;

    /// <summary>Returns a view of a data source for which <see cref="OffersChoice"/> is true.</summary>
    /// <param name="source">The data source.</param>
    /// <param name="target">The name of a member of <c>TargetSessionAttributes</c>.</param>
    public static DbDataSource Choose(DbDataSource source, string target)
    {
        var attributes = Enum.Parse(WithTargetSession!.GetParameters()[0].ParameterType, target);
        return (DbDataSource)WithTargetSession.Invoke(source, [attributes])!;
    }

    /// <summary>Returns the pool of an open Npgsql connection, or null if that is its data source itself.</summary>
    public static DbDataSource? FindHostPool(DbConnection connection)
    {
        if (Connector?.GetValue(connection) is not { } connector)
            return null;

        var pool = Pool?.GetValue(connector) as DbDataSource;
        return pool?.ConnectionString == connection.ConnectionString ? null : pool;
    }
}
