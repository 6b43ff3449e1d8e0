using System.Data.Common;
using AspireElection.Stores.Sql;

namespace AspireElection.Stores.EntityFrameworkCore;

/// <summary>The server and database of a context's connection.</summary>
internal sealed class DatabaseAddress(DbConnection connection)
{
    public string ConnectionString { get; } = connection.ConnectionString;

    public string DataSource { get; } = connection.DataSource;

    public string Database { get; } = connection.Database;

    /// <summary>
    /// An election that followed its context to another database, such as a tenant's, would find no leader there and
    /// elect a second one.
    /// </summary>
    public void ThrowIfDifferent(DbConnection other)
    {
        if (other.DataSource != DataSource || other.Database != Database)
        {
            throw new StoreUnavailableException(UntrustedText.Line(
                $"{SqlStore.Kind}: the context has changed from {DataSource}, database {Database} to " +
                $"{other.DataSource}, database {other.Database}") +
                "; an election needs one database, so restart the application, or call UseSql with a fixed one");
        }
    }
}
