using System.Data.Common;
using AspireElection.Stores.Sql;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;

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

    /// <inheritdoc cref="GetConnection"/>
    public static bool HasDoubtfulAddress(DatabaseFacade database)
    {
        var connection = GetConnection(database);
        var isKnownServer = IsPostgres(database) || IsOtherServer(database.ProviderName ?? "");
        return isKnownServer && SqlTarget.HasDoubtfulAddress(new() { ConnectionString = connection.ConnectionString });

        // A file name or the address syntax of another driver can have any character.
        static bool IsOtherServer(string provider) =>
            provider.Contains("MySql", StringComparison.OrdinalIgnoreCase) ||
            provider.EndsWith("SqlServer", StringComparison.Ordinal);
    }

    /// <exception cref="UnusableConnectionException">The connection string is invalid.</exception>
    public static DbConnection GetConnection(DatabaseFacade database)
    {
        try
        {
            return database.GetDbConnection();
        }
        catch (Exception exception) when (DoubtfulAddress.IsParseError(exception))
        {
            // The driver's message quotes the offending text, which may be part of a password.
            throw new UnusableConnectionException(
                $"The driver rejected the context's connection string ({exception.GetType().Name}). Check that it " +
                "has the form keyword=value;… and that the keywords are this driver's.");
        }
    }
}
