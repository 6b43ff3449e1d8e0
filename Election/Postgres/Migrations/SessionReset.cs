using System.Data;
using AspireElection.Stores.Postgres;
using Npgsql;

namespace AspireElection.Migrations;

/// <summary>
/// Removes what a migration file leaves in its session. A pooler may lend the session to another client once the server
/// has responded, so the reset is in the batch that commits. It follows the commit, because deferred triggers need the
/// file's settings and temporary tables, and its advisory locks.
/// </summary>
internal sealed class SessionReset
{
    // A pooler applies the client's startup parameters, such as the time zone, with SET, so RESET ALL loses them.
    private const string Inspect = """
        SELECT has_table_privilege('pg_catalog.pg_db_role_setting', 'SELECT')
                AND has_table_privilege('pg_catalog.pg_prepared_statements', 'SELECT')
                AND has_function_privilege('pg_catalog.pg_prepared_statement()', 'EXECUTE')
                AND has_language_privilege('plpgsql', 'USAGE')
                AND has_function_privilege('pg_catalog.pg_advisory_unlock_all()', 'EXECUTE'),
            EXISTS (SELECT FROM pg_settings
                WHERE source = 'session' AND setting <> reset_val AND name <> 'application_name'),
            oid::text, pg_backend_pid()
        FROM pg_database WHERE datname = current_database()
        """;

    // DEALLOCATE ALL, which DISCARD ALL includes, would remove the statements that a pooler has prepared for others.
    private const string Deallocate = """
        DO $$ DECLARE prepared text; BEGIN
            FOR prepared IN SELECT name FROM pg_catalog.pg_prepared_statements WHERE from_sql LOOP
                EXECUTE pg_catalog.format('DEALLOCATE %I', prepared);
            END LOOP;
        END $$
        """;

    private const string Unlock = "SELECT pg_catalog.pg_advisory_unlock_all()::text";

    private static readonly string[] WithoutPermissions =
    [
        "RESET SESSION AUTHORIZATION", "RESET ROLE", "RESET ALL",
        "CLOSE ALL", "UNLISTEN *", "DISCARD TEMP", "DISCARD SEQUENCES", "DISCARD PLANS",
    ];

    private string[] _statements = WithoutPermissions;
    private string? _defaultsQuery;
    private object? _defaults;

    private SessionReset()
    {
    }

    /// <summary>Whether the connection is known to have no pooler, so that it ends with its server session.</summary>
    public bool IsDirect { get; private set; }

    /// <summary>Records the state of a new session.</summary>
    public static async Task<SessionReset> CaptureAsync(
        NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        try
        {
            return await InspectAsync(connection, cancellationToken);
        }
        catch (PostgresException) when (connection.State == ConnectionState.Open)
        {
            // The permission check needs permissions itself. A session that applies only one file needs no check.
            return new SessionReset();
        }
    }

    /// <summary>Creates the statements that must directly follow the <c>COMMIT</c>.</summary>
    public NpgsqlBatchCommand[] CreateCommands() =>
        Array.ConvertAll(_statements, text => new NpgsqlBatchCommand(text));

    /// <summary>
    /// Creates a query that returns a row if the session is equivalent to a new one after the reset. Returns null if it
    /// never is.
    /// </summary>
    public NpgsqlBatchCommand? CreateCheck() =>
        _defaults is null ? null : Sql.Command($"SELECT true WHERE {_defaultsQuery} = $1", _defaults);

    private static async Task<SessionReset> InspectAsync(
        NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        var logins = await connection.QueryAsync(
            [new(Inspect)],
            row => new Login(row.GetBoolean(0), row.GetBoolean(1), row.GetString(2), row.GetInt32(3)),
            cancellationToken);
        var login = logins[0];
        var reset = new SessionReset();
        if (!login.MayReset)
            return reset;

        // A pooler reports a made-up process ID when a client connects.
        reset.IsDirect = login.Backend == connection.ProcessID;
        reset._statements = reset.IsDirect ? ["DISCARD ALL"] : [.. WithoutPermissions, Deallocate, Unlock];
        // The catalog shows the effect of ALTER DATABASE and ALTER ROLE, even if a function or dynamic SQL ran them.
        reset._defaultsQuery = "current_user || ARRAY(SELECT s FROM pg_catalog.pg_db_role_setting s " +
            $"WHERE setdatabase IN ('0', '{login.Database}'))::text";
        if (!login.HasSessionSettings)
            reset._defaults = await connection.RunAsync([new($"SELECT {reset._defaultsQuery}")], cancellationToken);
        return reset;
    }

    private sealed record Login(bool MayReset, bool HasSessionSettings, string Database, int Backend);
}
