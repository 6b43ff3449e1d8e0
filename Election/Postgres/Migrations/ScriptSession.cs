using AspireElection.Stores.Postgres;
using Npgsql;

namespace AspireElection.Jobs;

/// <summary>Sends the statements of a migration file over one connection.</summary>
/// <param name="connection">An open connection.</param>
/// <param name="leaseDuration">How long a transaction may be idle before the server aborts it.</param>
internal sealed class ScriptSession(NpgsqlConnection connection, TimeSpan leaseDuration)
{
    private const int BatchSize = 500;

    /// <summary>
    /// The application's queries queue behind a statement that waits for a lock, so the file gives up and is retried.
    /// The limit is above the default deadlock_timeout, after which the server cancels a blocking autovacuum.
    /// </summary>
    private const string ShortLockWait =
        "SELECT least(nullif(setting::int, 0), 2000) FROM pg_settings WHERE name = 'lock_timeout'";

    /// <summary>Keeps a stricter timeout of the session. Must be called before the fence replaces it.</summary>
    public async Task<TimeSpan> ChooseLockTimeoutAsync(CancellationToken cancellationToken) =>
        TimeSpan.FromMilliseconds((int)(await connection.RunAsync([new(ShortLockWait)], cancellationToken))!);

    /// <summary>Runs the statements inside the connection's transaction, in as few round trips as possible.</summary>
    public async Task RunInTransactionAsync(
        IEnumerable<SqlStatement> statements, TimeSpan lockTimeout, CancellationToken cancellationToken)
    {
        List<NpgsqlBatchCommand> batch = [new($"SET LOCAL lock_timeout = {Sql.Milliseconds(lockTimeout)}")];
        foreach (var statement in statements)
        {
            if (statement.CopyData is null)
                batch.Add(statement.ToCommand());
            if (statement.CopyData is not null || batch.Count == BatchSize)
                await FlushAsync();
            if (statement.CopyData is not null)
                await CopyAsync(statement, cancellationToken);
        }

        // Session settings must not outlive the migration file: a pooler would pass them on to another client.
        batch.AddRange([new("RESET SESSION AUTHORIZATION"), new("RESET ROLE"), new("RESET ALL")]);
        await FlushAsync();

        async Task FlushAsync()
        {
            // pg_dump output disables the idle-in-transaction timeout, without which a frozen process would hold its
            // locks forever.
            batch.Add(
                Sql.Command(
                    "SELECT pg_catalog.set_config('idle_in_transaction_session_timeout', $1, true)",
                    Sql.Milliseconds(leaseDuration)));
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
        await using var batch = connection.Batch(commands);
        batch.Timeout = 0;
        await batch.ExecuteNonQueryAsync(cancellationToken);
    }

    private async Task CopyAsync(SqlStatement statement, CancellationToken cancellationToken)
    {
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
