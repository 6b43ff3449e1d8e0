using System.Data.Common;
using System.Globalization;

namespace AspireElection.Stores.Sql;

/// <summary>The database of a store, as far as it can be known without connecting.</summary>
/// <param name="CreateConnection">Returns a new connection.</param>
/// <param name="Dialect">The kind of database.</param>
/// <param name="Description">The server and database, for messages.</param>
/// <param name="Identity">A key that is equal for equal connections.</param>
/// <param name="MaxPoolSize">The pool size in the connection string, or null.</param>
internal sealed record SqlTarget(
    Func<DbConnection> CreateConnection, Dialect Dialect, string Description, object Identity, int? MaxPoolSize)
{
    /// <exception cref="ArgumentException">The connections are unusable. The message has no secret.</exception>
    public static SqlTarget Inspect(Func<DbConnection> createConnection, SqlDialect? specified)
    {
        try
        {
            using var connection = createConnection();
            using var another = createConnection();
            return Inspect(createConnection, connection, ReferenceEquals(connection, another), specified);
        }
        catch (Exception exception)
            when (exception is ArgumentException or FormatException or OverflowException or KeyNotFoundException &&
                exception is not UnusableConnectionException)
        {
            // The driver's message quotes the offending text, which may be part of a password.
            throw new UnusableConnectionException(
                $"The driver rejected the connection string ({exception.GetType().Name}). Check that it has the form " +
                "keyword=value;… and is not a URL, that the keywords are this driver's, and that values with a " +
                "semicolon are quoted.");
        }
    }

    private static SqlTarget Inspect(
        Func<DbConnection> createConnection, DbConnection? connection, bool isShared, SqlDialect? specified)
    {
        if (connection is null || isShared)
            throw new UnusableConnectionException("The function must return a new connection on each call.");
        var dialect = Dialect.Of(connection, specified, nameof(SqlStoreOptions));
        if (string.IsNullOrWhiteSpace(connection.ConnectionString))
            throw new UnusableConnectionException("The connection string is empty; check the configuration.");
        var isSqlite = dialect.Kind == SqlDialect.Sqlite;
        if (isSqlite && connection.DataSource is "" or ":memory:")
        {
            throw new UnusableConnectionException(
                "The SQLite database is private to one connection; name a file, or call UseInProcess instead.");
        }

        var description = isSqlite || string.IsNullOrEmpty(connection.Database)
            ? connection.DataSource
            : $"{connection.DataSource}, database {connection.Database}";
        return new(
            createConnection,
            dialect,
            UntrustedText.Line($"{dialect.Kind} at {description}"),
            (dialect.Kind, new ConnectionStringKey(connection.ConnectionString)),
            ReadMaxPoolSize(connection.ConnectionString));
    }

    private static int? ReadMaxPoolSize(string connectionString)
    {
        var settings = new DbConnectionStringBuilder { ConnectionString = connectionString };
        var key = settings.Keys.Cast<string>().FirstOrDefault(name =>
            name.Replace(" ", string.Empty, StringComparison.Ordinal).ToUpperInvariant()
                is "MAXPOOLSIZE" or "MAXIMUMPOOLSIZE");
        return key is not null && int.TryParse(settings[key] as string, CultureInfo.InvariantCulture, out var size)
            ? size
            : null;
    }
}

/// <summary>An argument error whose message is known to contain no secret.</summary>
internal sealed class UnusableConnectionException(string message) : ArgumentException(message);
