using System.Data.Common;
using AspireElection.Stores.Sql;

namespace AspireElection.Stores.EntityFrameworkCore;

/// <summary>
/// The server and database of a context. An election that followed its context to another one, such as a tenant's,
/// would find no leader there and elect a second one.
/// </summary>
internal sealed class DatabaseAddress
{
    private string? _first;

    /// <param name="connection">The context's connection, which has not been opened.</param>
    /// <param name="context">The name of the context.</param>
    /// <param name="hasInterceptors">Whether the connection can still change when it is opened.</param>
    public DatabaseAddress(DbConnection connection, string context, bool hasInterceptors)
    {
        (ConnectionString, DataSource, Database) = string.IsNullOrWhiteSpace(connection.ConnectionString)
            ? ($"Context={context}", $"the server of {context}", string.Empty)
            : (connection.ConnectionString, connection.DataSource, connection.Database);
        _first = hasInterceptors ? null : Describe(connection);
        DriverType = connection.GetType();
    }

    public Type DriverType { get; }

    /// <summary>The connection string in the context's options, or a placeholder if they have none.</summary>
    public string ConnectionString { get; }

    public string DataSource { get; }

    public string Database { get; }

    /// <summary>Compares an open connection with the first one.</summary>
    public void ThrowIfDifferent(DbConnection opened)
    {
        var current = Describe(opened);
        if (Interlocked.CompareExchange(ref _first, current, null) is { } first && first != current)
        {
            throw new StoreUnavailableException(
                UntrustedText.Line($"{SqlStore.Kind}: the context has changed from {first} to {current}") +
                "; an election needs one database, so restart the application, or call UseSql with a fixed one");
        }
    }

    /// <summary>
    /// Uses the connection string, because the <c>DataSource</c> of an open connection names the current one of several
    /// hosts, which changes in a failover.
    /// </summary>
    private static string Describe(DbConnection connection)
    {
        var settings = new DbConnectionStringBuilder { ConnectionString = connection.ConnectionString };
        var server = SqlTarget.FindServer(settings);
        var port = SqlTarget.Find(settings, "Port") is { } number ? $":{number}" : null;
        return $"{server}{port}, database {SqlTarget.Find(settings, "Database", "InitialCatalog", "DB")}";
    }
}
