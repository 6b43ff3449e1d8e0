using System.Data;
using System.Data.Common;
using System.Diagnostics.CodeAnalysis;
using AspireElection.Timing;

namespace AspireElection.Stores.Sql;

/// <summary>Runs the store's statements on connections from the application's pool.</summary>
/// <remarks>
/// One connection is kept between statements. Renewals then continue while the application exhausts the pool, and the
/// driver does not send extra statements to reset the session for every poll.
/// </remarks>
[SuppressMessage("Design", "CA2213", Justification = "The semaphore has no wait handle to free.")]
internal sealed class SqlConnections(SqlTarget target, SqlErrors errors) : IAsyncDisposable
{
    private const int MaxConcurrency = 8;

    /// <summary>A smaller pool cannot spare a connection permanently.</summary>
    private const int MinPoolSizeToKeepOne = 10;

    // SQLite has one writer, so concurrent statements would only wait for each other's file locks.
    private readonly SemaphoreSlim _slots = new(target.Dialect.Kind == SqlDialect.Sqlite ? 1 : MaxConcurrency);
    private readonly Lock _gate = new();
    private DbConnection? _kept;
    private bool _isDisposed;
    private int _opening;

    private bool IsSqlite => target.Dialect.Kind == SqlDialect.Sqlite;

    /// <exception cref="StoreUnavailableException">The statement failed or timed out.</exception>
    public async Task<T> RunAsync<T>(Func<DbConnection, Task<T>> statement, CancellationToken timeout)
    {
        var hasSlot = false;
        try
        {
            await _slots.WaitAsync(timeout);
            hasSlot = true;
            return await IsolatedTask.Start(() => RunOnConnectionAsync(statement, timeout)).AbandonOn(timeout);
        }
        catch (Exception exception)
            when (timeout.IsCancellationRequested && exception is not StoreUnavailableException)
        {
            throw errors.TimedOut(isOpening: Volatile.Read(ref _opening) > 0);
        }
        catch (Exception exception) when (exception is not StoreUnavailableException)
        {
            throw errors.Translate(exception);
        }
        finally
        {
            if (hasSlot)
                _slots.Release();
        }
    }

    public async ValueTask DisposeAsync()
    {
        lock (_gate)
            _isDisposed = true;
        if (TakeKept() is { } kept)
            await kept.DisposeAsync();
    }

    private async Task<T> RunOnConnectionAsync<T>(Func<DbConnection, Task<T>> statement, CancellationToken timeout)
    {
        var connection = TakeKept() ?? target.CreateConnection();
        var isKept = false;
        try
        {
            if (connection.State != ConnectionState.Open)
                await OpenAsync(connection, timeout);
            var result = await statement(connection);
            isKept = TryKeep(connection);
            return result;
        }
        finally
        {
            if (!isKept)
                await connection.DisposeAsync();
        }
    }

    private async Task OpenAsync(DbConnection connection, CancellationToken timeout)
    {
        if (IsSqlite)
        {
            // A pooled connection would keep using a file that has been deleted or replaced, unlike newer nodes.
            connection.ConnectionString += ";Pooling=False";
            connection.Open();
            await using var command = target.Dialect.CreateCommand(connection, SqliteDialect.WaitForLocks, []);
            await command.ExecuteNonQueryAsync(timeout);
            return;
        }

        Interlocked.Increment(ref _opening);
        try
        {
            await connection.OpenAsync(timeout);
        }
        catch (Exception) when (timeout.IsCancellationRequested)
        {
            throw errors.TimedOut(isOpening: true);
        }
        finally
        {
            Interlocked.Decrement(ref _opening);
        }
    }

    private DbConnection? TakeKept()
    {
        lock (_gate)
        {
            var kept = _kept;
            _kept = null;
            return kept;
        }
    }

    private bool TryKeep(DbConnection connection)
    {
        if (IsSqlite || target.MaxPoolSize < MinPoolSizeToKeepOne)
            return false;
        lock (_gate)
            return !_isDisposed && (_kept ??= connection) == connection;
    }
}
