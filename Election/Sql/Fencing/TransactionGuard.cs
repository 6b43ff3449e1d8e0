using System.Data.Common;
using System.Globalization;
using AspireElection.Stores.Sql;

namespace AspireElection.Fencing;

/// <summary>
/// Contains the damage if the server ends a fenced transaction, as after a deadlock, and the application continues. The
/// fence ends with the transaction, but MySQL and SQL Server then commit each later statement, and the commit itself
/// succeeds on MySQL and PostgreSQL.
/// </summary>
/// <remarks>The synchronous methods are for EF Core's events, which cannot await.</remarks>
internal sealed class TransactionGuard(DbConnection connection, DbTransaction transaction, Dialect dialect)
{
    private string? _release;
    private bool _isMarked;

    /// <summary>Whether the session has to be restored when the transaction ends.</summary>
    public bool ChangesSession => dialect.ReleaseSession(autocommit: true) is not null;

    /// <summary>
    /// Only a transaction that this library has begun is marked. In another one, a rollback to an earlier savepoint of
    /// the application would remove the mark.
    /// </summary>
    private string? FinalCheck => (_isMarked ? null : dialect.ProbeTransaction) ?? dialect.CheckTransaction;

    public static InvalidOperationException CreateEndedException(Exception? cause = null) => new(
        "The fenced transaction has ended, for example after a deadlock, a failed statement on PostgreSQL or a " +
        "schema change on MySQL, and cannot continue or commit. Repeat the work in a new fenced transaction.",
        cause);

    /// <summary>Blocks the later statements. The caller must see the transaction end, and release this.</summary>
    /// <param name="reportsErrors">Whether the caller sees failed statements, and calls <see cref="OnError"/>.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    public async Task GuardSessionAsync(bool reportsErrors, CancellationToken cancellationToken)
    {
        await RunAsync(dialect.MarkTransaction, transaction, isAsync: true, cancellationToken);
        _isMarked = true;
        // A failed statement may have been applied in part, so the session is restored in that case too.
        _release = dialect.ReleaseSession(autocommit: true);
        var guard = dialect.GuardSession(connection, reportsErrors);
        if (await RunAsync(guard, transaction, isAsync: true, cancellationToken) is { } hadAutocommit)
            _release = dialect.ReleaseSession(Convert.ToBoolean(hadAutocommit, CultureInfo.InvariantCulture));
    }

    /// <summary>Called after a statement has failed, which may have ended the transaction.</summary>
    public void OnError()
    {
        if (_release is not null)
            TryRunAsync(dialect.RenewGuard, transaction, isAsync: false).GetAwaiter().GetResult();
    }

    /// <summary>Called before fencing a transaction that the application may already have used.</summary>
    /// <exception cref="InvalidOperationException">The server has ended the transaction.</exception>
    public Task ProbeAsync(CancellationToken cancellationToken) => transaction.Connection is null
        ? throw CreateEndedException()
        : CheckAsync(dialect.ProbeTransaction, isAsync: true, cancellationToken);

    /// <summary>Called immediately before the commit.</summary>
    /// <exception cref="InvalidOperationException">The server has ended the transaction.</exception>
    public Task ThrowIfEndedAsync(CancellationToken cancellationToken) =>
        CheckAsync(FinalCheck, isAsync: true, cancellationToken);

    /// <inheritdoc cref="ThrowIfEndedAsync"/>
    public void ThrowIfEnded() =>
        CheckAsync(FinalCheck, isAsync: false, CancellationToken.None).GetAwaiter().GetResult();

    /// <summary>Restores the session after the commit or rollback. Idempotent.</summary>
    public Task ReleaseAsync() => TryRunAsync(Interlocked.Exchange(ref _release, null), null, isAsync: true);

    /// <inheritdoc cref="ReleaseAsync"/>
    public void Release() =>
        TryRunAsync(Interlocked.Exchange(ref _release, null), null, isAsync: false).GetAwaiter().GetResult();

    private async Task CheckAsync(string? check, bool isAsync, CancellationToken cancellationToken)
    {
        try
        {
            await RunAsync(check, transaction, isAsync, cancellationToken);
        }
        catch (DbException exception) when (dialect.Classify(exception) == SqlFailure.TransactionEnded)
        {
            throw CreateEndedException(exception);
        }
    }

    private async Task TryRunAsync(string? sql, DbTransaction? within, bool isAsync)
    {
        try
        {
            await RunAsync(sql, within, isAsync, CancellationToken.None);
        }
        catch (Exception exception) when (FenceTable.IsBrokenConnection(exception))
        {
            // The connection is broken, so its session and settings have ended.
        }
    }

    private async Task<object?> RunAsync(
        string? sql, DbTransaction? within, bool isAsync, CancellationToken cancellationToken)
    {
        if (sql is null)
            return null;
        using var command = dialect.CreateCommand(connection, sql, []);
        command.Transaction = within;
        return isAsync ? await command.ExecuteScalarAsync(cancellationToken) : command.ExecuteScalar();
    }
}
