using AspireElection.Stores.Postgres;
using Npgsql;

namespace AspireElection.Migrations;

/// <summary>
/// Sends the statements of a migration file over an open connection. The caller keeps them out of the traces, because a
/// file has no parameters, so its text may include a password.
/// </summary>
internal sealed class ScriptSession(SqlScript script, NpgsqlConnection connection)
{
    private const int BatchSize = 500;
    private const int MaxBatchLength = 1024 * 1024;
    private const string IdleTimeout = "idle_in_transaction_session_timeout";

    // This does the deferred work of a COMMIT that is not sent. Triggers come first, because their statements may rely
    // on deferred keys. SET CONSTRAINTS ALL could not be undone, and a name selects all constraints that have it.
    private const string RunDeferred = """
        DO $$ DECLARE names text; BEGIN
            FOR names IN
                SELECT string_agg(DISTINCT format('%s.%I', connamespace::regnamespace, conname), ', ')
                FROM pg_constraint c
                WHERE condeferred AND has_schema_privilege(connamespace, 'USAGE')
                    AND ARRAY[conrelid, confrelid] && ARRAY(SELECT relation FROM pg_locks WHERE pid = pg_backend_pid())
                    AND NOT EXISTS (SELECT FROM pg_constraint
                        WHERE (conname, connamespace) = (c.conname, c.connamespace) AND NOT condeferred)
                GROUP BY contype = 't' ORDER BY contype = 't' DESC
            LOOP
                EXECUTE format('SET CONSTRAINTS %s IMMEDIATE', names);
                EXECUTE format('SET CONSTRAINTS %s DEFERRED', names);
            END LOOP;
        END $$
        """;

    /// <summary>Runs the statements inside the connection's transaction, in as few round trips as possible.</summary>
    /// <param name="text">The result of <see cref="StatementIndex.OpenText"/>.</param>
    /// <param name="before">Statements that must succeed for the file to run. Their errors are not converted.</param>
    /// <param name="after">Statements that end the transaction if the whole file has succeeded.</param>
    /// <param name="idleTimeout">How long the transaction may be idle between round trips.</param>
    /// <param name="cancellationToken">Cancels the call, and ends the session.</param>
    public async Task RunInTransactionAsync(
        TextReader text,
        NpgsqlBatchCommand[] before,
        List<NpgsqlBatchCommand> after,
        TimeSpan idleTimeout,
        CancellationToken cancellationToken)
    {
        List<SqlStatement> batch = [];
        var length = 0;
        foreach (var statement in script.Statements.ReadFrom(text))
        {
            if (statement.FollowsCommit)
                batch.Add(new SqlStatement(RunDeferred, statement.Line));
            if (statement.Rows.HasValue)
            {
                await FlushAsync();
                await CopyAsync(statement, cancellationToken);
                continue;
            }

            // Npgsql's tracing joins the texts of a batch, so a very long statement is sent alone.
            if (length + statement.Text.Length > MaxBatchLength)
                await FlushAsync();
            batch.Add(statement);
            length += statement.Text.Length;
            if (batch.Count >= BatchSize || length > MaxBatchLength || MayFailInDriver(statement))
                await FlushAsync();
        }

        await RunBatchAsync(before, batch, after, cancellationToken);

        async Task FlushAsync()
        {
            // pg_dump output disables the timeout. It is restored in the same round trip, because the process may
            // freeze before the next one.
            List<NpgsqlBatchCommand> restore = batch.Exists(MayChangeIdleTimeout) ? [LimitIdleTime(idleTimeout)] : [];
            if (before.Length + batch.Count > 0)
                await RunBatchAsync(before, batch, restore, cancellationToken);
            before = [];
            batch.Clear();
            length = 0;
        }
    }

    /// <summary>Runs one statement by itself, so that the server does not wrap it in a transaction block.</summary>
    public Task RunAloneAsync(SqlStatement statement, CancellationToken cancellationToken) => statement.Rows.HasValue
        ? CopyAsync(statement, cancellationToken)
        : RunBatchAsync([], [statement], [], cancellationToken);

    /// <summary>Npgsql omits the failed command from an exception by default, but gives the others a type.</summary>
    public static bool HasCompleted(NpgsqlBatchCommand command) => command.StatementType != StatementType.Unknown;

    /// <summary>Npgsql rejects the response to <c>COPY TO stdout</c>, so no commit may be in the same batch.</summary>
    private static bool MayFailInDriver(SqlStatement statement) =>
        statement.Text.StartsWith("COPY", StringComparison.OrdinalIgnoreCase);

    /// <summary>Creates the statement that makes the server abort the transaction of a frozen process.</summary>
    private static NpgsqlBatchCommand LimitIdleTime(TimeSpan limit) =>
        new($"SET LOCAL {IdleTimeout} = {Sql.Milliseconds(limit)}");

    private static bool MayChangeIdleTimeout(SqlStatement statement) =>
        statement.Text.Contains(IdleTimeout, StringComparison.OrdinalIgnoreCase)
        || statement.Text.Contains("RESET", StringComparison.OrdinalIgnoreCase);

    private async Task RunBatchAsync(
        NpgsqlBatchCommand[] before,
        List<SqlStatement> statements,
        List<NpgsqlBatchCommand> after,
        CancellationToken cancellationToken)
    {
        var commands = statements.ConvertAll(statement => statement.ToCommand());
        try
        {
            await using var batch = connection.Batch([.. before, .. commands, .. after]);
            await batch.ExecuteNonQueryAsync(cancellationToken);
        }
        catch (PostgresException refused) when (Array.TrueForAll(before, HasCompleted))
        {
            var failed = commands.FindIndex(command => !HasCompleted(command));
            throw SqlFileErrors.Refused(script, refused, statements.ElementAtOrDefault(failed));
        }
    }

    private async Task CopyAsync(SqlStatement statement, CancellationToken cancellationToken)
    {
        try
        {
            // Npgsql cannot cancel the end of a COPY, at which the server checks foreign keys and runs triggers.
            await using var abort = cancellationToken.Register(new SessionInput(connection).Abort);
            await ImportRowsAsync(statement, cancellationToken);
        }
        catch (Exception) when (cancellationToken.IsCancellationRequested)
        {
            throw new OperationCanceledException(cancellationToken);
        }
        catch (PostgresException refused)
        {
            throw SqlFileErrors.Refused(script, refused, statement);
        }
    }

    private async Task ImportRowsAsync(SqlStatement statement, CancellationToken cancellationToken)
    {
        await using var rows = await connection.BeginTextImportAsync(statement.Text, cancellationToken);
        // Disposing the writer completes the COPY, so the write is not cancelable: a partial set of rows would be
        // imported. Unlike the other overloads, the one for a string does not copy the rows.
        await rows.WriteAsync(statement.Rows.Value);
    }
}
