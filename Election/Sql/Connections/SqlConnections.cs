using System.Data;
using System.Data.Common;
using AspireElection.Timing;

namespace AspireElection.Stores.Sql;

/// <summary>Lends connections from the application's pool to the store's statements.</summary>
/// <remarks>
/// One connection is kept between statements, and a statement that is waiting for the pool takes any connection that
/// another has finished with. Renewals therefore continue while the application exhausts the pool, and the driver sends
/// no extra statements to reset the session for every poll.
/// </remarks>
internal sealed class SqlConnections(SqlTarget target) : IAsyncDisposable
{
    /// <summary>A smaller pool cannot spare a connection permanently.</summary>
    private const int MinPoolSizeToKeepOne = 10;

    /// <summary>
    /// How long a statement waits for the kept connection before it opens another. Opening costs extra statements,
    /// because drivers reset a pooled session.
    /// </summary>
    private static readonly TimeSpan KeptConnectionWait = TimeSpan.FromMilliseconds(25);

    /// <summary>How long disposal waits for abandoned statements, which an unavailable server may never end.</summary>
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly TaskCompletionSource _allClosed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<TaskCompletionSource<DbConnection>> _waiters = [];
    private DbConnection? _kept;
    private volatile bool _hasKeptOne;
    private int _openCount;
    private bool _isDisposed;

    /// <summary>Whether a statement is waiting for a connection.</summary>
    public bool HasWaiters
    {
        get
        {
            lock (_gate)
                return _waiters.Count > 0;
        }
    }

    /// <summary>Returns an open connection, to pass to <see cref="ReturnAsync"/> or <see cref="CloseAsync"/>.</summary>
    public async Task<DbConnection> RentAsync(CancellationToken cancellationToken)
    {
        var waiter = new TaskCompletionSource<DbConnection>(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            if (_kept is { } kept)
            {
                (_kept, _hasKeptOne) = (null, true);
                return kept;
            }

            _waiters.Add(waiter);
        }

        try
        {
            using var registration = cancellationToken.Register(() => waiter.TrySetCanceled(cancellationToken));
            if (_hasKeptOne)
                await Task.WhenAny(waiter.Task, Task.Delay(KeptConnectionWait, BootClock.Instance, cancellationToken));
            if (!waiter.Task.IsCompleted)
                _ = IsolatedTask.Start(() => OpenForAsync(waiter));
            return await waiter.Task;
        }
        finally
        {
            lock (_gate)
                _waiters.Remove(waiter);
        }
    }

    public async ValueTask ReturnAsync(DbConnection connection)
    {
        if (!TryReuse(connection))
            await CloseAsync(connection);
    }

    public async ValueTask CloseAsync(DbConnection? connection)
    {
        try
        {
            if (connection is not null)
                await connection.DisposeAsync();
        }
        finally
        {
            lock (_gate)
            {
                if (--_openCount == 0 && _isDisposed)
                    _allClosed.TrySetResult();
            }
        }
    }

    /// <summary>Waits for the connections that are in use, so that the caller can then delete a SQLite file.</summary>
    public async ValueTask DisposeAsync()
    {
        DbConnection? kept;
        lock (_gate)
        {
            (kept, _kept, _isDisposed) = (_kept, null, true);
            if (_openCount == 0)
                return;
        }

        if (kept is not null)
            await CloseAsync(kept);
        await _allClosed.Task.CompletesWithinAsync(CloseTimeout, BootClock.Instance);
    }

    /// <returns>Whether the waiter got this connection.</returns>
    private async Task<bool> OpenForAsync(TaskCompletionSource<DbConnection> waiter)
    {
        // The limit is separate from the statement's, so that a slow open still serves a later statement.
        using var limit = new CancellationTokenSource(RequestTimeout.Max * 2, BootClock.Instance);
        DbConnection? connection = null;
        try
        {
            lock (_gate)
            {
                _openCount++;
                ObjectDisposedException.ThrowIf(_isDisposed, typeof(SqlStore));
            }

            connection = target.CreateConnection();
            if (connection.State != ConnectionState.Open)
                await target.Dialect.OpenAsync(connection, limit.Token);
        }
        catch (Exception exception)
        {
            waiter.TrySetException(exception);
            await CloseAsync(connection);
            return false;
        }

        if (waiter.TrySetResult(connection))
            return true;
        await ReturnAsync(connection);
        return false;
    }

    private bool TryReuse(DbConnection connection)
    {
        // A reused SQLite connection would keep writing to a file that has been deleted or replaced.
        if (target.Dialect.Kind == SqlDialect.Sqlite)
            return false;
        lock (_gate)
        {
            if (_waiters.Exists(waiter => waiter.TrySetResult(connection)))
                return true;
            var canKeep = !_isDisposed && target.MaxPoolSize is null or >= MinPoolSizeToKeepOne;
            return canKeep && (_kept ??= connection) == connection;
        }
    }
}
