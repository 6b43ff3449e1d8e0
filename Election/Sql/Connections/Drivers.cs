using System.Data.Common;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;

namespace AspireElection.Stores.Sql;

/// <summary>Uses features of drivers that ADO.NET does not expose, without referencing the drivers.</summary>
/// <remarks>Types and methods are named by constants, so that trimming keeps them.</remarks>
internal static class Drivers
{
    /// <summary>
    /// Whether this is Oracle's driver, which ends the process if an open is canceled during the TLS handshake.
    /// </summary>
    public static bool IsMySqlData(DbConnection connection) =>
        ((connection as IConnectionWrapper)?.DriverType ?? connection.GetType()).Assembly.GetName().Name ==
        "MySql.Data";

    /// <summary>Makes SqlClient replace all sessions in the connection's pool.</summary>
    public static void ClearSqlClientPool(DbConnection connection)
    {
        var driver = (connection as IConnectionWrapper)?.DriverConnection ?? connection;
        var type = Type.GetType("Microsoft.Data.SqlClient.SqlConnection, Microsoft.Data.SqlClient");
        if (type == driver.GetType())
            type.GetMethod("ClearPool")?.Invoke(null, BindingFlags.DoNotWrapExceptions, null, [driver], null);
    }

    /// <summary>Opens a connection of any driver, and turns off the retries if it is SqlClient.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "The plain method calls this overload.")]
    public static Task OpenWithoutRetryAsync(DbConnection connection, CancellationToken cancellationToken) =>
        Type.GetType("Microsoft.Data.SqlClient.SqlConnectionOverrides, Microsoft.Data.SqlClient") is { } overrides &&
        connection.GetType().GetMethod("OpenAsync", [overrides, typeof(CancellationToken)]) is { } open
            ? (Task)open.Invoke(
                connection,
                BindingFlags.DoNotWrapExceptions,
                null,
                [Enum.Parse(overrides, "OpenWithoutRetry"), cancellationToken],
                null)!
            : connection.OpenAsync(cancellationToken);
}
