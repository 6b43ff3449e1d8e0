namespace AspireElection.Stores.Postgres;

/// <summary>Converts the address that a hosting platform provides, such as <c>DATABASE_URL</c>, for Npgsql.</summary>
public static class PostgresUrl
{
    /// <summary>
    /// Returns the Npgsql connection string for a <c>postgres://</c> URL or libpq keywords, to which it applies
    /// libpq's TLS variables, such as <c>PGSSLMODE</c>. An Npgsql connection string is returned unchanged.
    /// </summary>
    /// <param name="value">A URL, libpq keywords, or an Npgsql connection string.</param>
    /// <returns>A connection string for the application's own data source.</returns>
    /// <exception cref="ArgumentNullException"><paramref name="value"/> is null.</exception>
    /// <exception cref="FormatException">The value is invalid. The message does not quote it.</exception>
    public static string ToConnectionString(string value)
    {
        ArgumentNullException.ThrowIfNull(value);
        if (!PostgresConnectionString.TryRead(value, out var converted, out var problem))
            throw new FormatException($"The PostgreSQL connection string {problem}.");

        // Npgsql quotes the host in its errors, and a malformed string can have a part of the password there.
        if (!PostgresConnectionString.HasPlausibleHost(new(converted)))
        {
            throw new FormatException(
                "The PostgreSQL connection string has an invalid host (not shown: it may contain a password); " +
                $"expected {PostgresConnectionString.Formats}.");
        }

        return converted;
    }
}
