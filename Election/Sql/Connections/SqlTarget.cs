using System.Data.Common;
using System.Globalization;

namespace AspireElection.Stores.Sql;

/// <summary>The database of a store, as far as it can be known without connecting.</summary>
/// <param name="CreateConnection">Returns a new connection.</param>
/// <param name="Dialect">The kind of database.</param>
/// <param name="Description">The server and database, for messages.</param>
/// <param name="Identity">A key that is equal for equal connections.</param>
internal sealed record SqlTarget(
    Func<DbConnection> CreateConnection, Dialect Dialect, string Description, object Identity)
{
    /// <summary>The pool size in the connection string, or null.</summary>
    public int? MaxPoolSize { get; init; }

    /// <summary>The time after which the driver closes a connection that returns to the pool, or null.</summary>
    public TimeSpan? ConnectionLifetime { get; init; }

    /// <inheritdoc cref="Drivers.IsMySqlData"/>
    public bool IsMySqlData { get; init; }

    /// <summary>Whether the driver's messages may quote a password. See <see cref="DoubtfulAddress"/>.</summary>
    public bool IsDoubtful { get; init; }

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
            when (DoubtfulAddress.IsParseError(exception) && exception is not UnusableConnectionException)
        {
            // The driver's message quotes the offending text, which may be part of a password.
            throw new UnusableConnectionException(
                $"Creating a connection threw {exception.GetType().Name}, probably because the driver rejected the " +
                "connection string. Check that it has the form keyword=value;… and is not a URL, that the keywords " +
                "are this driver's, and that values with a semicolon are quoted.");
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
        var settings = new DbConnectionStringBuilder { ConnectionString = connection.ConnectionString };
        var description = dialect.Kind == SqlDialect.Sqlite ? DescribeFile(connection) : DescribeServer(connection);
        var isDoubtful = dialect.Kind != SqlDialect.Sqlite && HasDoubtfulAddress(settings);
        if (isDoubtful)
            description = DoubtfulAddress.Placeholder;

        return new(
            createConnection,
            dialect,
            UntrustedText.Line($"{dialect.Kind} at {description}"),
            (dialect.Kind, new ConnectionStringKey(connection.ConnectionString)))
        {
            MaxPoolSize = FindPositive(settings, "MaxPoolSize", "MaximumPoolSize"),
            ConnectionLifetime = FindPositive(settings, "ConnectionLifetime", "LoadBalanceTimeout") is { } seconds
                ? TimeSpan.FromSeconds(seconds)
                : null,
            IsMySqlData = Drivers.IsMySqlData(connection),
            IsDoubtful = isDoubtful,
        };
    }

    private static int? FindPositive(DbConnectionStringBuilder settings, params string[] synonyms) =>
        int.TryParse(Find(settings, synonyms), CultureInfo.InvariantCulture, out var value) && value > 0 ? value : null;

    /// <summary>An in-memory database ends with each connection, so every node would elect itself.</summary>
    private static string DescribeFile(DbConnection connection) =>
        SqliteSource.FindFile(connection.ConnectionString) ?? throw new UnusableConnectionException(
            "The SQLite database of the connection string is in memory or temporary, so every process would lead; " +
            "name a file in Data Source, without Mode=Memory or Vfs=memdb, or call UseInProcess instead.");

    /// <summary>A password can end up in either name by mistake, and both appear in every error.</summary>
    private static string DescribeServer(DbConnection connection)
    {
        var (server, database) = (connection.DataSource ?? string.Empty, connection.Database ?? string.Empty);
        if (server.AsSpan().ContainsAny('=', '@') || database.Contains('=', StringComparison.Ordinal))
        {
            throw new UnusableConnectionException(
                "The server or database name in the connection string contains = or @; check for a missing " +
                "semicolon, and put the user and the password in separate settings.");
        }

        return database.Length == 0 ? server : $"{server}, database {database}";
    }

    public static bool HasDoubtfulAddress(DbConnectionStringBuilder settings) =>
        DoubtfulAddress.IsHost(FindServer(settings)) ||
        DoubtfulAddress.IsName(Find(settings, "Database", "InitialCatalog", "DB")) ||
        DoubtfulAddress.IsUser(Find(settings, "Username", "UserId", "User", "Uid"));

    public static string? FindServer(DbConnectionStringBuilder settings) =>
        Find(settings, "Host", "Server", "DataSource", "Address", "Addr", "NetworkAddress");

    /// <summary>Returns a setting by any of its names, ignoring case and spaces.</summary>
    public static string? Find(DbConnectionStringBuilder settings, params string[] synonyms) =>
        settings.Keys.Cast<string>()
            .Where(key => synonyms.Contains(
                key.Replace(" ", string.Empty, StringComparison.Ordinal), StringComparer.OrdinalIgnoreCase))
            .Select(key => settings[key] as string)
            .FirstOrDefault();
}

/// <summary>An argument error whose message is known to contain no secret.</summary>
internal sealed class UnusableConnectionException(string message) : ArgumentException(message);
