using System.Diagnostics;
using AspireElection.Stores.Postgres;
using Npgsql;

namespace AspireElection.Jobs;

/// <summary>Sends the statements of a migration file over one connection.</summary>
/// <param name="connection">An open connection.</param>
/// <param name="fileSpan">The parent of the statements' spans. The caller's own statements are not traced.</param>
internal sealed class ScriptSession(NpgsqlConnection connection, Activity? fileSpan)
{
    private const int BatchSize = 500;
    private const string IdleTimeout = "idle_in_transaction_session_timeout";

    /// <summary>Creates the statement that makes the server abort the transaction of a frozen process.</summary>
    public static NpgsqlBatchCommand LimitIdleTime(TimeSpan limit) =>
        new($"SET LOCAL {IdleTimeout} = {Sql.Milliseconds(limit)}");

    /// <summary>Runs the statements inside the connection's transaction, in as few round trips as possible.</summary>
    public async Task RunInTransactionAsync(
        IEnumerable<SqlStatement> statements, TimeSpan idleTimeout, CancellationToken cancellationToken)
    {
        List<NpgsqlBatchCommand> batch = [];
        foreach (var statement in statements)
        {
            if (statement.CopyData is null)
                batch.Add(statement.ToCommand());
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
            if (batch.Exists(MayChangeIdleTimeout))
                batch.Add(LimitIdleTime(idleTimeout));
            if (batch.Count > 0)
                await SendAsync([.. batch], cancellationToken);
            batch.Clear();
        }
    }

    /// <summary>Runs one statement by itself, so that the server does not wrap it in a transaction block.</summary>
    public Task RunAloneAsync(SqlStatement statement, CancellationToken cancellationToken) =>
        statement.CopyData is null
            ? SendAsync([statement.ToCommand()], cancellationToken)
            : CopyAsync(statement, cancellationToken);

    /// <summary>Sends commands without a timeout: a migration may take as long as its lease is renewed.</summary>
    public async Task SendAsync(NpgsqlBatchCommand[] commands, CancellationToken cancellationToken)
    {
        Activity.Current = fileSpan;
        await using var batch = connection.Batch(commands);
        batch.Timeout = 0;
        await batch.ExecuteNonQueryAsync(cancellationToken);
    }

    private static bool MayChangeIdleTimeout(NpgsqlBatchCommand command) =>
        command.CommandText.Contains(IdleTimeout, StringComparison.OrdinalIgnoreCase)
        || command.CommandText.Contains("RESET", StringComparison.OrdinalIgnoreCase);

    private async Task CopyAsync(SqlStatement statement, CancellationToken cancellationToken)
    {
        Activity.Current = fileSpan;
        // Npgsql 10 changed the return type of BeginTextImportAsync, so a direct call would bind to only one of the
        // supported versions.
        var begin = typeof(NpgsqlConnection).GetMethod(
            nameof(NpgsqlConnection.BeginTextImportAsync), [typeof(string), typeof(CancellationToken)])!;
        var started =
            begin.CreateDelegate<Func<string, CancellationToken, Task>>(connection)(statement.Text, cancellationToken);
        await using var rows =
            started is Task<TextWriter> untyped ? await untyped : await (Task<NpgsqlCopyTextWriter>)started;
        // Disposing the writer completes the COPY, so the write is not cancelable: a partial set of rows would be
        // imported.
        await rows.WriteAsync(statement.CopyData.AsMemory(), CancellationToken.None);
    }
}
