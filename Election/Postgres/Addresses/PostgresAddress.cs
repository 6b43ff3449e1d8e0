using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>What may be shown of a data source's settings and exceptions. See <see cref="DoubtfulAddress"/>.</summary>
internal static class PostgresAddress
{
    public const string Hidden = $"postgres {DoubtfulAddress.Placeholder}";

    public static bool IsDoubtful(NpgsqlConnectionStringBuilder settings)
    {
        if (DoubtfulAddress.IsHost(settings.Host) || DoubtfulAddress.IsUser(settings.Username))
            return true;

        // After an unescaped slash in a URL's password, the rest of the login is taken for the database.
        if (DoubtfulAddress.IsName(settings.Database) || settings.Database?.Contains('@') == true)
            return true;

        return settings.Keys.Any(key => key != "Password" && DoubtfulAddress.IsText(settings[key] as string));
    }

    /// <summary>Null selects Npgsql's default, which puts all settings but Password into spans and metrics.</summary>
    public static string? PoolName(NpgsqlConnectionStringBuilder settings) =>
        IsDoubtful(settings) || settings.SslPassword is not null ? Hidden : null;

    /// <param name="setting">Where the string was configured, or null if the application created the source.</param>
    public static string Advice(string? setting) => setting is null
        ? "check that the connection string of the application's data source has the form " +
            "Host=db;Database=app;Username=app;Password=…, because Npgsql reads no URLs"
        : $"check that {setting} has only supported keywords, and the form {PostgresConnectionString.Formats}";

    /// <summary>Replaces an exception, and keeps only the server's error code or that it was a timeout.</summary>
    public static Exception? Conceal(Exception? cause) => cause is PostgresException refused
        ? new PostgresException("not shown", refused.Severity, refused.InvariantSeverity, refused.SqlState)
        : DoubtfulAddress.Conceal(cause);
}
