using System.Data.Common;
using AspireElection.Stores.Sql;
using AspireElection.Timing;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;

namespace AspireElection.Stores.EntityFrameworkCore;

/// <summary>
/// Locates the election's file next to an application's SQLite database. SQLite has one writer per file, so in the same
/// file a long migration would block the renewal of the migration lease.
/// </summary>
internal static class SqliteSibling
{
    public const string Suffix = "-election";

    /// <summary>Returns a function that creates connections to the file, or null if the database has no file.</summary>
    public static Func<DbConnection>? Locate(DbConnection application)
    {
        var factory = DbProviderFactories.GetFactory(application) ?? throw new UnusableConnectionException(
            $"The connection is a {application.GetType().Name}, which has no provider factory; call UseSql instead.");
        var settings = factory.CreateConnectionStringBuilder() ?? [];
        settings.ConnectionString = application.ConnectionString;
        if (SqliteSource.FindFile(settings.ConnectionString) is not { } source)
            return null;
        settings["Data Source"] = NameSibling(source);
        // A shared cache reports locks instead of waiting for them.
        settings.Remove("Cache");
        // This mode guards the application's file against accidental creation, but the election's must be created.
        if (Read(settings, "Mode") == "ReadWrite")
            settings.Remove("Mode");
        var connectionString = settings.ConnectionString;
        return () =>
        {
            var connection = factory.CreateConnection()!;
            connection.ConnectionString = connectionString;
            return connection;
        };
    }

    /// <summary>Opens the context's connection once, so that its interceptors choose the file.</summary>
    public static DbConnection ApplyInterceptors(DbContext context, Dialect dialect)
    {
        using var detached = CallerContext.Leave();
        var connection = context.GetService<IRelationalConnection>();
        try
        {
            OpenOnceAsync(context, connection).GetAwaiter().GetResult();
        }
        catch (DbException missing) when (dialect.Classify(missing) == SqlFailure.MissingDatabase)
        {
            // The application may create the file later, and the election needs only its name.
        }

        return connection.DbConnection;
    }

    private static async Task OpenOnceAsync(DbContext context, IRelationalConnection connection)
    {
        await connection.OpenAsync(CancellationToken.None, errorsExpected: true);
        try
        {
            // Opening creates an empty file, after which EF Core would skip its own setup, such as write-ahead logging.
            if (connection.DbConnection.DataSource is { Length: > 0 } path &&
                new FileInfo(path) is { Exists: true, Length: 0 })
                await context.GetService<IRelationalDatabaseCreator>().CreateAsync();
        }
        finally
        {
            await connection.CloseAsync();
        }
    }

    private static string Read(DbConnectionStringBuilder settings, string key) =>
        settings.TryGetValue(key, out var value) ? $"{value}" : string.Empty;

    private static string NameSibling(string source)
    {
        if (!source.StartsWith(SqliteSource.UriScheme, StringComparison.OrdinalIgnoreCase))
            return FollowLink(source) + Suffix;
        var parts = source.Split('#')[0].Split('?', 2);
        var query = parts is [_, var text] ? text.Split('&') : [];
        return $"{parts[0]}{Suffix}?{string.Join('&', query.Except(["cache=shared", "mode=rw"]))}".TrimEnd('?');
    }

    /// <summary>Replicas that reach one database through different links must share one election.</summary>
    private static string FollowLink(string path) =>
        new FileInfo(path) is { LinkTarget: not null } link
            ? link.ResolveLinkTarget(returnFinalTarget: true)!.FullName
            : path;
}
