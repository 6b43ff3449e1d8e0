using System.Data;
using AspireElection.Fencing;
using AspireElection.Stores.Postgres;
using Npgsql;

namespace AspireElection.Migrations;

/// <summary>
/// Applies migration files in one session, each in a fenced transaction. After the session's first file, an ordinary
/// one takes one round trip, and its commit does not wait for the disk or a standby.
/// </summary>
/// <remarks>
/// A crash loses such a file together with its record and all later files, so the next attempt applies them again. That
/// holds only if the crash also ends this run. Commits are therefore durable behind a pooler, which may hide the crash,
/// and the caller must call <see cref="FlushAsync"/> before it continues in another session.
/// </remarks>
internal sealed class ScriptTransactions(
    NpgsqlConnection connection, SessionReset reset, Term term, TimeSpan leaseDuration)
{
    /// <summary>
    /// The application's queries queue behind a statement that waits for a lock, so the file gives up and is retried.
    /// The limit is above the default deadlock_timeout, after which the server cancels a blocking autovacuum.
    /// </summary>
    private const string ReadSettings = """
        SELECT least(nullif(setting::int, 0), 2000)::text, current_setting('synchronous_commit') <> 'off'
        FROM pg_settings WHERE name = 'lock_timeout'
        """;

    /// <summary>A file may weaken its own commit, but not one on which the files before it depend.</summary>
    private const string RestoreDurability = """
        SELECT pg_catalog.set_config('synchronous_commit', NULL, true)
        WHERE pg_catalog.current_setting('synchronous_commit') IN ('off', 'local')
        """;

    private readonly PostgresFence _fence = new(connection, term, leaseDuration);
    private readonly string _label = MigrationSessions.LabelSetting(term, isLocal: true);
    private Settings? _settings;
    private bool _hasCommitted;
    private bool _needsFlush;

    /// <param name="script">The file to apply.</param>
    /// <param name="isLast">Whether it is the step's last file, whose record lets other replicas start.</param>
    /// <param name="cancellationToken">Cancels the call, and ends the session.</param>
    /// <returns>Whether the session can apply another file.</returns>
    public async Task<bool> ApplyAsync(SqlScript script, bool isLast, CancellationToken cancellationToken)
    {
        // A stricter timeout of the session is kept, so it is read before the fence replaces it.
        _settings ??= (await connection.QueryAsync(
            [new(ReadSettings)], row => new Settings(row.GetString(0), row.GetBoolean(1)), cancellationToken))[0];
        if (!_hasCommitted)
            return await FenceThenRunAsync(script, cancellationToken);

        var isDurable = isLast || !reset.IsDirect || !_settings.CommitsDurably;
        var record = AppliedMigrations.AddOrFail(script.Migration, term, _settings.LockTimeout);
        try
        {
            using var text = script.Statements.OpenText();
            await using var transaction = await connection.BeginTransactionAsync(cancellationToken);
            var settings = _fence.CreateSettings(isDurable ? _label : $"{_label}, {Sql.AsynchronousCommit}");
            return await RunAsync(script, text, [settings, record], isDurable, cancellationToken);
        }
        catch (PostgresException refused) when (!ScriptSession.HasCompleted(record) && MayRepeat(refused))
        {
            // The server has skipped the file. It may be recorded, or the term may be stale.
            return await FenceThenRunAsync(script, cancellationToken);
        }
    }

    /// <summary>Makes all of this session's commits durable. No transaction may be open.</summary>
    public async Task FlushAsync(CancellationToken cancellationToken)
    {
        // A commit waits for the write-ahead log up to its own position, but only if it has written something.
        if (_needsFlush)
            await _fence.TouchAsync(cancellationToken);
        _needsFlush = false;
    }

    /// <summary>After a timeout, a second try would double the wait.</summary>
    private bool MayRepeat(PostgresException refused) => connection.State == ConnectionState.Open
        && refused.SqlState is not (PostgresErrorCodes.LockNotAvailable or PostgresErrorCodes.QueryCanceled);

    /// <summary>Waits for older terms, creates missing tables, and sends the file only if it is not recorded.</summary>
    private async Task<bool> FenceThenRunAsync(SqlScript script, CancellationToken cancellationToken)
    {
        using var text = script.Statements.OpenText();
        var limitLockWait = new NpgsqlBatchCommand($"SET LOCAL lock_timeout = {_settings!.LockTimeout}");
        // The applied_migrations row is inserted before the file can change the search path or the role. Its primary
        // key also excludes any other node that applies the same file.
        var record = AppliedMigrations.Add(script.Migration.File, script.Migration.Checksum, term);
        // This check precedes the fence, whose table a new default search path hides too.
        var hasHistory =
            _hasCommitted || await AppliedMigrations.ExistsAsync(connection, term.Election, cancellationToken);
        await using var transaction = await _fence.BeginAsync(_label, cancellationToken);
        // A predecessor may create the table until the fence is locked.
        NpgsqlBatchCommand[] create = hasHistory ? [] : [new(AppliedMigrations.Create)];
        await using (var batch = connection.Batch([.. create, record, limitLockWait]))
            await batch.ExecuteNonQueryAsync(cancellationToken);

        return record.RecordsAffected == 1 && await RunAsync(script, text, [], isDurable: true, cancellationToken);
    }

    private async Task<bool> RunAsync(
        SqlScript script,
        TextReader text,
        NpgsqlBatchCommand[] before,
        bool isDurable,
        CancellationToken cancellationToken)
    {
        List<NpgsqlBatchCommand> after = [];
        if (isDurable && _needsFlush)
            after.Add(new(RestoreDurability));
        after.Add(new("COMMIT"));
        after.AddRange(reset.CreateCommands());
        var isReusable = reset.CreateCheck();
        if (isReusable is not null)
            after.Add(isReusable);

        _needsFlush |= !isDurable;
        await new ScriptSession(script, connection)
            .RunInTransactionAsync(text, before, after, leaseDuration, cancellationToken);
        _needsFlush = !isDurable;
        _hasCommitted = true;
        return isReusable is { Rows: 1 };
    }

    private sealed record Settings(string LockTimeout, bool CommitsDurably);
}
