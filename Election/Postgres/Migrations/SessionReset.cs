using System.Data;
using System.Text.RegularExpressions;
using AspireElection.Stores.Postgres;
using Npgsql;

namespace AspireElection.Jobs;

/// <summary>
/// Removes what a migration file leaves in its session. A pooler may lend the session to another client once the server
/// has responded, so the reset is in the batch that commits, where <c>DISCARD ALL</c> is not allowed. It follows the
/// commit, because deferred triggers need the file's settings and temporary tables, and its advisory locks.
/// </summary>
internal sealed partial class SessionReset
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
            oid::bigint
        FROM pg_database WHERE datname = current_database()
        """;

    // The catalog shows the effect of ALTER DATABASE and ALTER ROLE, even if a function or dynamic SQL ran them.
    private const string ReadDefaults = """
        SELECT current_user
            || ARRAY(SELECT s FROM pg_catalog.pg_db_role_setting s WHERE setdatabase IN (0, $1::oid))::text
        """;

    // DEALLOCATE ALL would also remove the statements that a pooler has prepared for other clients.
    private const string Deallocate = """
        DO $$ DECLARE prepared text; BEGIN
            FOR prepared IN SELECT name FROM pg_catalog.pg_prepared_statements WHERE from_sql LOOP
                EXECUTE pg_catalog.format('DEALLOCATE %I', prepared);
            END LOOP;
        END $$
        """;

    private const string Unlock = "SELECT pg_catalog.pg_advisory_unlock_all()::text";

    private static readonly string[] CommitAndReset =
    [
        "COMMIT", "RESET SESSION AUTHORIZATION", "RESET ROLE", "RESET ALL",
        "CLOSE ALL", "UNLISTEN *", "DISCARD TEMP", "DISCARD SEQUENCES", "DISCARD PLANS",
    ];

    private readonly NpgsqlConnection _connection;
    private readonly Login _login;
    private object? _defaults;

    private SessionReset(NpgsqlConnection connection, Login login)
    {
        _connection = connection;
        _login = login;
    }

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
            return new SessionReset(connection, new Login(MayReset: false, HasSessionSettings: false, DatabaseId: 0));
        }
    }

    /// <summary>Whether the file may create or depend on session state that no statement resets.</summary>
    public static bool IsInsufficientFor(SqlScript script) =>
        script.Statements.Any(statement => LastingState().IsMatch(statement.Text));

    /// <summary>
    /// False if a file, applied or not, may define a function, trigger or policy that keeps state in the session. Any
    /// later file can use it without showing that in its own text.
    /// </summary>
    public static bool AllowsSharing(IEnumerable<SqlMigration> files) =>
        !files.Any(file => IndirectState().IsMatch(file.Sql));

    /// <returns>Whether the session is equivalent to a new one.</returns>
    public async Task<bool> CommitAndResetAsync(CancellationToken cancellationToken)
    {
        if (!_login.MayReset)
        {
            await _connection.RunAsync(Commands(CommitAndReset), cancellationToken);
            return false;
        }

        var defaults = await _connection.RunAsync(
            [.. Commands(CommitAndReset), Sql.Command(ReadDefaults, _login.DatabaseId), new(Deallocate), new(Unlock)],
            cancellationToken);
        return !_login.HasSessionSettings && Equals(defaults, _defaults);
    }

    private static async Task<SessionReset> InspectAsync(
        NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        var logins = await connection.QueryAsync(
            [new(Inspect)], row => new Login(row.GetBoolean(0), row.GetBoolean(1), row.GetInt64(2)), cancellationToken);
        var reset = new SessionReset(connection, logins[0]);
        if (logins[0].MayReset)
            reset._defaults =
                await connection.RunAsync([Sql.Command(ReadDefaults, logins[0].DatabaseId)], cancellationToken);
        return reset;
    }

    private static NpgsqlBatchCommand[] Commands(string[] statements) =>
        Array.ConvertAll(statements, text => new NpgsqlBatchCommand(text));

    /// <summary>Also matches inside quoted bodies. A false match only costs a login.</summary>
    [GeneratedRegex(
        """
        \b(
            # This setting cannot be changed once the session has used a temporary table.
            temp_buffers
            # Libraries stay loaded, and keep their connections.
            | LOAD \s* ' | dblink_connect
            # A PL/pgSQL function keeps the types that its variables had when the session first called it.
            | (ALTER|DROP) \s+ (\S+ \s+){0,4} (TYPE|DOMAIN|EXTENSION|RENAME) \b
            # That includes the array type of a table, which is dropped with it.
            | DROP \s+ TABLE \b
        )
        """,
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.IgnorePatternWhitespace
        | RegexOptions.ExplicitCapture)]
    private static partial Regex LastingState();

    [GeneratedRegex(
        """
        # A custom setting, such as app.tenant, is empty after a reset, but undefined in a new session.
        \b SET \s+ ((LOCAL|SESSION) \s+)? [\w"]+ \. [\w".]+ \s* (=|TO\b)
        | \b (set_config|current_setting) \s* \( (?! \s* '\w+')
        # A variable keeps its column's type even if the table is re-created.
        | % \s* TYPE \b
        """,
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.IgnorePatternWhitespace
        | RegexOptions.ExplicitCapture)]
    private static partial Regex IndirectState();

    private sealed record Login(bool MayReset, bool HasSessionSettings, long DatabaseId);
}
