using AspireElection.Fencing;
using AspireElection.Stores.Postgres;
using Npgsql;

namespace AspireElection.Jobs;

/// <summary>Applies migration files in one session, each in a fenced transaction.</summary>
internal sealed class ScriptTransactions(
    NpgsqlConnection connection, SessionReset reset, NpgsqlDataSource database, Term term, TimeSpan leaseDuration)
{
    /// <summary>
    /// The application's queries queue behind a statement that waits for a lock, so the file gives up and is retried.
    /// The limit is above the default deadlock_timeout, after which the server cancels a blocking autovacuum.
    /// </summary>
    private const string ShortLockWait =
        "SELECT least(nullif(setting::int, 0), 2000)::text FROM pg_settings WHERE name = 'lock_timeout'";

    private readonly PostgresFence _fence = new(connection, database, term, leaseDuration);
    private string? _lockTimeout;
    private bool _hasHistory;

    /// <returns>Whether the session can apply another file.</returns>
    public async Task<bool> ApplyAsync(SqlScript script, CancellationToken cancellationToken)
    {
        // A stricter timeout of the session is kept, so it is read before the fence replaces it.
        _lockTimeout ??= (string?)await connection.RunAsync([new(ShortLockWait)], cancellationToken);
        var limitLockWait = new NpgsqlBatchCommand($"SET LOCAL lock_timeout = {_lockTimeout}");
        var label = MigrationSessions.Label(term, isLocal: true);
        // The applied_migrations row is inserted before the file can change the search path or the role. Its primary
        // key also excludes any other node that applies the same file.
        var record = AppliedMigrations.Add(script.Migration.File, script.Migration.Checksum, term);
        // This check precedes the fence, whose table a new default search path hides too.
        _hasHistory = _hasHistory || await AppliedMigrations.ExistsAsync(connection, term.Election, cancellationToken);
        await using var transaction =
            await _fence.BeginAsync(_hasHistory ? [label, record, limitLockWait] : [label], cancellationToken);
        if (!_hasHistory)
        {
            // A predecessor may create the table until the fence is locked.
            await AppliedMigrations.EnsureTableAsync(connection, term.Election, cancellationToken);
            await using var batch = connection.Batch([record, limitLockWait]);
            await batch.ExecuteNonQueryAsync(cancellationToken);
        }

        if (record.RecordsAffected != 1)
            return false;

        await new ScriptSession(script, connection).RunInTransactionAsync(leaseDuration, cancellationToken);
        _hasHistory = true;
        return await reset.CommitAndResetAsync(cancellationToken);
    }
}
