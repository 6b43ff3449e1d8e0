using System.Diagnostics;
using AspireElection.Stores.Postgres;
using Npgsql;

namespace AspireElection.Jobs;

/// <summary>Sends the statements of a migration file over one connection.</summary>
/// <param name="script">The file.</param>
/// <param name="connection">An open connection.</param>
/// <param name="fileSpan">The parent of the statements' spans. The caller's own statements are not traced.</param>
internal sealed class ScriptSession(SqlScript script, NpgsqlConnection connection, Activity? fileSpan)
{
    private const int BatchSize = 500;
    private const string IdleTimeout = "idle_in_transaction_session_timeout";

    /// <summary>Creates the statement that makes the server abort the transaction of a frozen process.</summary>
    public static NpgsqlBatchCommand LimitIdleTime(TimeSpan limit) =>
        new($"SET LOCAL {IdleTimeout} = {Sql.Milliseconds(limit)}");

    /// <summary>Runs the statements inside the connection's transaction, in as few round trips as possible.</summary>
    public async Task RunInTransactionAsync(TimeSpan idleTimeout, CancellationToken cancellationToken)
    {
        List<SqlStatement> batch = [];
        foreach (var statement in script.Statements)
        {
            if (statement.CopyData is null)
                batch.Add(statement);
            if (statement.CopyData is not null || batch.Count == BatchSize)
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

    /// <summary>Sends commands without a timeout: a migration may take as long as its lease is renewed.</summary>
    public async Task SendAsync(NpgsqlBatchCommand[] commands, CancellationToken cancellationToken)
    {
        Activity.Current = fileSpan;
        await using var batch = connection.Batch(commands);
        batch.Timeout = 0;
        await batch.ExecuteNonQueryAsync(cancellationToken);
    }

    private static bool MayChangeIdleTimeout(SqlStatement statement) =>
        statement.Text.Contains(IdleTimeout, StringComparison.OrdinalIgnoreCase)
        || statement.Text.Contains("RESET", StringComparison.OrdinalIgnoreCase);

    private async Task RunBatchAsync(
        List<SqlStatement> statements, NpgsqlBatchCommand[] followedBy, CancellationToken cancellationToken)
    {
        var commands = statements.ConvertAll(statement => statement.ToCommand());
        try
        {
            await SendAsync([.. commands, .. followedBy], cancellationToken);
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
            await ImportRowsAsync(statement, cancellationToken);
        }
        catch (PostgresException refused)
        {
            throw SqlFileErrors.Refused(script, refused, statement);
        }
    }

    private async Task ImportRowsAsync(SqlStatement statement, CancellationToken cancellationToken)
    {
        Activity.Current = fileSpan;
        await using var rows = await connection.BeginTextImportAsync(statement.Text, cancellationToken);
        // Disposing the writer completes the COPY, so the write is not cancelable: a partial set of rows would be
        // imported.
        await rows.WriteAsync(statement.CopyData.AsMemory(), CancellationToken.None);
    }
}
