using System.Data.Common;
using AspireElection.Stores.Sql;
using AspireElection.Timing;

namespace AspireElection.Fencing;

/// <summary>Begins every fenced transaction of this library, with any driver and with EF Core.</summary>
/// <param name="fence">The fence table on an open connection that has no transaction.</param>
/// <param name="term">The writer's term.</param>
/// <param name="once">Records the occurrence in the transaction, or null.</param>
internal sealed class FenceSequence(FenceTable fence, Term term, OnceCommit? once = null)
{
    /// <summary>False if a table or the fence row is probably missing, so that the attempt is wasted.</summary>
    public bool TriesShortcut { get; init; } = true;

    /// <summary>Whether the owner will call <see cref="FenceTable.ResetIdleTimeAsync"/>.</summary>
    public bool ResetsIdleTime { get; init; } = true;

    /// <summary>Whether the transaction has announced its term, which PostgreSQL may refuse.</summary>
    public bool IsAnnounced { get; private set; }

    /// <inheritdoc cref="BeginAsync{T}"/>
    public Task<DbTransaction> BeginAsync(CancellationToken cancellationToken) => BeginAsync(
        token => fence.Connection.BeginTransactionAsync(token).AsTask(), transaction => transaction, cancellationToken);

    /// <summary>Returns a transaction that holds the fence. After an exception, no transaction is open.</summary>
    /// <param name="begin">Begins a transaction on the fence's connection. It is called again after a rollback.</param>
    /// <param name="unwrap">Returns the driver's transaction.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    /// <exception cref="StaleTermException">A newer term has written.</exception>
    public async Task<T> BeginAsync<T>(
        Func<CancellationToken, Task<T>> begin, Func<T, DbTransaction> unwrap, CancellationToken cancellationToken)
        where T : class, IAsyncDisposable
    {
        var record = once?.NextRecord();
        var commits = once is null ? null : new CommitTable(fence);
        var shortcut = TriesShortcut ? PostgresShortcut.For(fence) : null;
        if (shortcut is not null && await TryAsync(TryShortcutAsync) is { } fenced)
            return fenced;

        await fence.DisplaceCreatorAsync(term, cancellationToken);
        await (commits?.PrepareAsync(record!, cancellationToken) ?? fence.EnsureCreatedAsync(cancellationToken));
        await fence.EnsureRowAsync(term, cancellationToken);
        var startedAt = BootClock.Instance.GetTimestamp();
        while (true)
        {
            try
            {
                return (await TryAsync(FenceAsync))!;
            }
            catch (DbException exception) when (
                fence.Dialect.Classify(exception) == SqlFailure.Locked &&
                BootClock.Instance.GetElapsedTime(startedAt) < fence.LockWait)
            {
                // The server's limit for a lock wait is shorter than the idle timeout of a frozen predecessor.
            }
        }

        async Task<bool> TryShortcutAsync(DbTransaction transaction)
        {
            if (await shortcut.TryFenceAsync(transaction, term, record, cancellationToken) is not { } result)
                return false;

            if (!result.IsFenced)
                return await WaitAndRecordAsync(transaction);

            IsAnnounced = true;
            once?.OnRecorded(result.Stored!);
            return true;
        }

        async Task<bool> FenceAsync(DbTransaction transaction)
        {
            await fence.LimitIdleTimeAsync(transaction, ResetsIdleTime, cancellationToken);
            return await WaitAndRecordAsync(transaction);
        }

        async Task<bool> WaitAndRecordAsync(DbTransaction transaction)
        {
            IsAnnounced = await fence.AdvanceAsync(transaction, term, cancellationToken);
            once?.OnRecorded(await commits!.RecordAsync(transaction, record!, cancellationToken));
            return true;
        }

        async Task<T?> TryAsync(Func<DbTransaction, Task<bool>> fenceAsync)
        {
            var transaction = await begin(cancellationToken);
            var isFenced = false;
            try
            {
                isFenced = await fenceAsync(unwrap(transaction));
                return isFenced ? transaction : null;
            }
            finally
            {
                if (!isFenced)
                    await RollBackAsync(transaction);
            }
        }
    }

    /// <summary>Disposes a transaction, which rolls it back unless it has committed.</summary>
    public static async Task RollBackAsync(IAsyncDisposable transaction)
    {
        try
        {
            await transaction.DisposeAsync();
        }
        catch (Exception exception) when (FenceTable.IsBrokenConnection(exception))
        {
            // The rollback failed because the server has closed the connection, which rolls back too.
        }
    }
}
