using System.Data;
using System.Data.Common;
using System.Globalization;
using System.Runtime.CompilerServices;
using AspireElection.Stores.Sql;
using AspireElection.Timing;

namespace AspireElection.Fencing;

/// <summary>
/// Ensures that once the server has ended a fenced transaction, as after a deadlock, no later statement is stored and
/// the commit throws. The fence ends with the transaction, but MySQL and SQL Server would commit each later statement,
/// and the commit itself would succeed on MySQL and PostgreSQL.
/// </summary>
/// <remarks>
/// The session therefore never commits by itself between <see cref="HoldAsync"/> and the release. The synchronous
/// methods are for EF Core's events, which cannot await.
/// </remarks>
internal sealed class TransactionGuard(
    DbConnection connection, DbTransaction transaction, Dialect dialect, TableName table, string election)
{
    private static readonly ConditionalWeakTable<DbTransaction, TransactionGuard> Held = [];

    /// <summary>The values of <see cref="Dialect.MarkTransaction"/>, or none if the transaction has no mark.</summary>
    private object[] _mark = [];
    private ReopenGuard? _reopening;
    private string? _release;
    private bool _hasFailed;
    private bool _restoresMark;

    /// <inheritdoc cref="Dialect.AutocommitsAfterEnd"/>
    public bool ChangesSession => dialect.AutocommitsAfterEnd;

    /// <summary>Whether the library commits, and calls <see cref="ThrowIfEndedAsync"/> first.</summary>
    public bool IsCheckedByOwner { get; set; }

    /// <summary>Without a hold, the application may also have committed and closed the connection unseen.</summary>
    public bool HasLostSession =>
        _reopening?.HasLostSession ?? (_hasFailed && connection.State != ConnectionState.Open);

    public static InvalidOperationException CreateEndedException(Exception? cause = null) => new(
        "The fenced transaction has ended, for example after a deadlock, a closed connection, a pause longer than " +
        "SqlFenceOptions.IdleTimeout, a failed statement on PostgreSQL or a schema change on MySQL, and cannot " +
        "continue or commit. Dispose it, and repeat the work in a new fenced transaction.",
        cause);

    /// <summary>Returns the guard that holds a transaction's session, or null.</summary>
    public static TransactionGuard? Find(DbTransaction transaction) =>
        Held.TryGetValue(transaction, out var guard) ? guard : null;

    /// <summary>Guards the session. The caller must see the transaction end, and then release the guard.</summary>
    public async Task HoldAsync(CancellationToken cancellationToken)
    {
        if (ChangesSession)
            JoiningContexts.Guard(connection);

        Held.AddOrUpdate(transaction, this);
        _reopening = new ReopenGuard(connection);
        if (dialect.MarkTransaction(table) is not null)
            _mark = [election, ElectionRuntime.Default.Random.NextInt64(1, Dialect.MaxMark)];

        // A failed statement may have been applied in part, so the session is restored in that case too.
        _release = dialect.ReleaseSession(autocommit: true);
        var hadAutocommit = await RunAsync(dialect.GuardSession(table), _mark, isAsync: true, cancellationToken);
        if (hadAutocommit is not null)
            _release = dialect.ReleaseSession(Convert.ToBoolean(hadAutocommit, CultureInfo.InvariantCulture));
    }

    /// <summary>Called after a statement has failed, which may have ended the transaction.</summary>
    public void OnError()
    {
        _hasFailed = true;
        if (_release is not null)
            TryRun(dialect.RenewGuard, []);
    }

    /// <summary>A rollback to a savepoint from before the fence removes the mark, although it ends nothing.</summary>
    public void OnRollingBackToSavepoint()
    {
        if (_mark.Length == 0)
            return;

        // If the transaction has ended, the check would begin one that can write.
        TryRun(dialect.RenewGuard, []);
        _restoresMark = !HasEndedAsync(isAsync: false).GetAwaiter().GetResult();
    }

    /// <inheritdoc cref="OnRollingBackToSavepoint"/>
    public void OnRolledBackToSavepoint()
    {
        if (_restoresMark)
            TryRun(dialect.MarkTransaction(table), _mark);
    }

    /// <summary>Called before fencing a transaction that the application may already have used.</summary>
    /// <exception cref="InvalidOperationException">The server has ended the transaction.</exception>
    public Task ProbeAsync(CancellationToken cancellationToken)
    {
        if (HasLostSession || transaction.Connection is null)
            throw CreateEndedException();

        var probe = _mark.Length > 0 ? dialect.CheckTransaction(table) : dialect.ProbeTransaction;
        return CheckAsync(probe, isAsync: true, cancellationToken);
    }

    /// <summary>Called immediately before the commit.</summary>
    /// <exception cref="InvalidOperationException">The server has ended the transaction.</exception>
    public Task ThrowIfEndedAsync(CancellationToken cancellationToken) =>
        CheckAsync(dialect.CheckTransaction(table), isAsync: true, cancellationToken);

    /// <inheritdoc cref="ThrowIfEndedAsync"/>
    public void ThrowIfEnded()
    {
        try
        {
            CheckAsync(dialect.CheckTransaction(table), isAsync: false, default).GetAwaiter().GetResult();
        }
        catch (DbException idle) when (idle.SqlState == IdleTimeoutWatch.PostgresIdleTimeout)
        {
            throw CreateEndedException(idle);
        }
    }

    /// <summary>Returns whether the transaction can no longer commit.</summary>
    public Task<bool> HasEndedAsync() => HasEndedAsync(isAsync: true);

    /// <summary>Restores the session after the commit or rollback. Idempotent.</summary>
    public Task ReleaseAsync() => ReleaseAsync(isAsync: true);

    /// <inheritdoc cref="ReleaseAsync()"/>
    public void Release() => ReleaseAsync(isAsync: false).GetAwaiter().GetResult();

    private async Task ReleaseAsync(bool isAsync)
    {
        if (Interlocked.Exchange(ref _reopening, null) is not { } reopening)
            return;

        Held.Remove(transaction);
        reopening.Release();
        if (Interlocked.Exchange(ref _release, null) is not { } release)
            return;

        try
        {
            using var command = dialect.CreateCommand(connection, release, []);
            _ = isAsync ? await command.ExecuteNonQueryAsync() : command.ExecuteNonQuery();
        }
        catch (Exception exception) when (FenceTable.IsBrokenConnection(exception))
        {
            // The connection is broken, so its session and settings have ended.
        }
    }

    private async Task<bool> HasEndedAsync(bool isAsync)
    {
        try
        {
            // A driver that needs no check refuses any statement of a transaction that has ended.
            await CheckAsync(dialect.CheckTransaction(table) ?? "SELECT 1", isAsync, CancellationToken.None);
            return transaction.Connection is null;
        }
        catch (Exception exception) when (FenceTable.IsBrokenConnection(exception))
        {
            return true;
        }
    }

    private async Task CheckAsync(string? check, bool isAsync, CancellationToken cancellationToken)
    {
        if (HasLostSession)
            throw CreateEndedException();

        try
        {
            if (await RunAsync(check, _mark, isAsync, cancellationToken) is 0 or 0L)
                throw CreateEndedException();
        }
        catch (DbException exception) when (
            dialect.Classify(exception) is SqlFailure.TransactionEnded or SqlFailure.ReadOnly or SqlFailure.Locked)
        {
            throw CreateEndedException(exception);
        }
    }

    private void TryRun(string? sql, object[] values)
    {
        try
        {
            RunAsync(sql, values, isAsync: false, CancellationToken.None).GetAwaiter().GetResult();
        }
        catch (Exception exception) when (FenceTable.IsBrokenConnection(exception))
        {
            // The transaction has ended, which its commit reports.
        }
    }

    private async Task<object?> RunAsync(
        string? sql, object[] values, bool isAsync, CancellationToken cancellationToken)
    {
        if (sql is null)
            return null;
        using var command = dialect.CreateCommand(connection, sql, values);
        command.Transaction = transaction;
        return isAsync ? await command.ExecuteScalarAsync(cancellationToken) : command.ExecuteScalar();
    }
}
