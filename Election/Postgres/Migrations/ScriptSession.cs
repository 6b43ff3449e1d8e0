using AspireElection.Stores.Postgres;
using Npgsql;

namespace AspireElection.Jobs;

/// <summary>
/// Sends the statements of a migration file over an open connection. The caller keeps them out of the traces, because a
/// file has no parameters, so its text may include a password.
/// </summary>
internal sealed class ScriptSession(SqlScript script, NpgsqlConnection connection)
{
    private const int BatchSize = 500;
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
    public async Task RunInTransactionAsync(TimeSpan idleTimeout, CancellationToken cancellationToken)
    {
        List<SqlStatement> batch = [];
        foreach (var statement in script.Statements)
        {
            if (statement.FollowsCommit)
                batch.Add(new SqlStatement(RunDeferred, "DO ", statement.Line));
            if (statement.CopyData is null)
                batch.Add(statement);
            if (statement.CopyData is not null || batch.Count >= BatchSize)
                await FlushAsync();
            if (statement.CopyData is not null)
                await CopyAsync(statement, cancellationToken);
        }

        await FlushAsync();

        async Task FlushAsync()
        {
            // pg_dump output disables the timeout. It is restored in the same round trip, because the process may
            // freeze before the next one.
            NpgsqlBatchCommand[] restore = batch.Exists(MayChangeIdleTimeout) ? [LimitIdleTime(idleTimeout)] : [];
            if (batch.Count > 0)
                await RunBatchAsync(batch, restore, cancellationToken);
            batch.Clear();
        }
    }

    /// <summary>Runs one statement by itself, so that the server does not wrap it in a transaction block.</summary>
    public Task RunAloneAsync(SqlStatement statement, CancellationToken cancellationToken) =>
        statement.CopyData is null
            ? RunBatchAsync([statement], [], cancellationToken)
            : CopyAsync(statement, cancellationToken);

    /// <summary>Creates the statement that makes the server abort the transaction of a frozen process.</summary>
    private static NpgsqlBatchCommand LimitIdleTime(TimeSpan limit) =>
        new($"SET LOCAL {IdleTimeout} = {Sql.Milliseconds(limit)}");

    private static bool MayChangeIdleTimeout(SqlStatement statement) =>
        statement.Text.Contains(IdleTimeout, StringComparison.OrdinalIgnoreCase)
        || statement.Text.Contains("RESET", StringComparison.OrdinalIgnoreCase);

    private async Task RunBatchAsync(
        List<SqlStatement> statements, NpgsqlBatchCommand[] followedBy, CancellationToken cancellationToken)
    {
        var commands = statements.ConvertAll(statement => statement.ToCommand());
        try
        {
            await using var batch = connection.Batch([.. commands, .. followedBy]);
            await batch.ExecuteNonQueryAsync(cancellationToken);
        }
        catch (PostgresException refused)
        {
            // Npgsql omits the failed command from the exception by default. A command gets its type on completion.
            var failed = commands.FindIndex(command => command.StatementType == StatementType.Unknown);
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
        // imported.
        await rows.WriteAsync(statement.CopyData.AsMemory(), CancellationToken.None);
    }
}
