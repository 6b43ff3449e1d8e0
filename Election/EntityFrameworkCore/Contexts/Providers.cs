using System.Data.Common;
using AspireElection.Stores.Sql;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;

namespace AspireElection.Stores.EntityFrameworkCore;

/// <summary>Recognizes EF Core providers without referencing them.</summary>
internal static class Providers
{
    public static bool IsInMemory(DatabaseFacade database) =>
        database.ProviderName == "Microsoft.EntityFrameworkCore.InMemory";

    public static bool IsSqlite(DatabaseFacade database) =>
        database.ProviderName == "Microsoft.EntityFrameworkCore.Sqlite";

    public static bool IsPostgres(DatabaseFacade database) =>
        database.ProviderName == "Npgsql.EntityFrameworkCore.PostgreSQL";

    public static bool IsSqlServer(DatabaseFacade database) =>
        database.ProviderName?.EndsWith("SqlServer", StringComparison.Ordinal) == true;

    /// <summary>Several providers serve MySQL and MariaDB.</summary>
    public static bool IsMySql(DatabaseFacade database) =>
        database.ProviderName?.Contains("MySql", StringComparison.OrdinalIgnoreCase) == true;

    /// <inheritdoc cref="GetConnection" path="/exception"/>
    public static bool HasDoubtfulAddress(DatabaseFacade database)
    {
        var connection = GetConnection(database);
        // A file name or the address syntax of another driver can have any character.
        var isKnownServer = IsPostgres(database) || IsMySql(database) || IsSqlServer(database);
        return isKnownServer && SqlTarget.HasDoubtfulAddress(new() { ConnectionString = connection.ConnectionString });
    }

    /// <summary>Unlike <c>GetDbConnection</c>, this does not create the services for commands.</summary>
    /// <exception cref="UnusableConnectionException">The connection string is invalid.</exception>
    public static DbConnection GetConnection(DatabaseFacade database)
    {
        try
        {
            return database.GetService<IRelationalConnection>().DbConnection;
        }
        catch (Exception exception) when (DoubtfulAddress.IsParseError(exception))
        {
            throw ConcealParseError(exception);
        }
    }

    /// <summary>The driver's message quotes the offending text, which may be part of a password.</summary>
    public static UnusableConnectionException ConcealParseError(Exception exception) => new(
        $"The driver rejected the context's connection string ({exception.GetType().Name}). Check that it " +
        "has the form keyword=value;… and that the keywords are this driver's.");
}
