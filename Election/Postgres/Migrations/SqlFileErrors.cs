using AspireElection.Jobs;
using AspireElection.Telemetry;
using Npgsql;

namespace AspireElection.Migrations;

/// <summary>
/// Creates the errors of SQL files. An edit that helps one database is rejected by those that have applied the file,
/// so each remedy says if it depends on that.
/// </summary>
internal static class SqlFileErrors
{
    private const string UnsafeNewEnumValue = "55P04";

    public static InvalidOperationException Refused(
        SqlScript script, PostgresException refused, SqlStatement? statement = null)
    {
        var error = $"{script.Migration.File}: {refused.MessageText} ({refused.SqlState})";
        if (statement is not null && refused.Position > 0)
            error += $" at line {statement.LineAt(refused.Position)}";
        return new(error + AdviceFor(script, refused), refused)
        {
            // The server's message may quote the file's text.
            Data = { [ElectionTelemetry.TracedMessageKey] = $"{script.Migration.File}: error {refused.SqlState}" },
        };
    }

    /// <summary>Adds the file's name to any error that occurs while it is applied.</summary>
    public static InvalidOperationException Failed(SqlScript script, Exception failure) => failure switch
    {
        PostgresException refused => Refused(script, refused),
        NpgsqlException { InnerException: { } cause } =>
            new($"{script.Migration.File}: {failure.Message} ({cause.Message})", failure),
        _ => new($"{script.Migration.File}: {failure.Message}", failure),
    };

    public static InvalidOperationException Changed(SqlMigration file) => new(
        $"{file.File} was changed after it had been applied. Restore it, and put the change into a new file. If " +
        "the applied file is another service's, and no database has applied this one, rename this one.");

    public static InvalidOperationException ChangedSinceStart(string file) =>
        new($"{file} has changed since this process first read it. Restart the application.");

    private static string? AdviceFor(SqlScript script, PostgresException refused) => refused.SqlState switch
    {
        PostgresErrorCodes.QueryCanceled =>
            ". If it needs more time, raise the statement_timeout of the role or the connection, or, if no database " +
            $"has applied the file, add {(script.IsTransactional ? "SET LOCAL" : "SET")} statement_timeout = 0; as " +
            "its first statement.",
        _ when !script.IsTransactional => null,
        PostgresErrorCodes.ActiveSqlTransaction or UnsafeNewEnumValue => $". {SqlScript.MarkerAdvice}.",
        PostgresErrorCodes.LockNotAvailable =>
            ". Another session, such as a backup, holds the lock. The file is retried; to wait longer, begin it with " +
            "SET LOCAL lock_timeout, if no database has applied it.",
        _ => null,
    };
}
