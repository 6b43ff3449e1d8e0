using System.Data;
using System.Data.Common;
using AspireElection.Timing;

namespace AspireElection.Stores.Sql;

/// <summary>Lends connections from the application's pool to the store's statements.</summary>
/// <remarks>
/// One connection is kept between statements, and a statement that is waiting for the pool takes any connection that
/// another has finished with. Renewals therefore continue while the application exhausts the pool, and the driver sends
/// no extra statements to reset the session for every poll. The driver applies its connection lifetime only in the
/// pool, so the kept connection is exchanged regularly, and returned only when its replacement is open.
/// </remarks>
internal sealed class SqlConnections(SqlTarget target) : IAsyncDisposable
{
    /// <summary>The longest time between two exchanges of the kept connection.</summary>
    private static readonly TimeSpan MaxKeepTime = TimeSpan.FromMinutes(1);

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
    private readonly Dictionary<DbConnection, long> _replaceAt = [];
    private readonly TimeSpan _keepTime =
        target.ConnectionLifetime / 4 is { } quarter && quarter < MaxKeepTime ? quarter : MaxKeepTime;

    private readonly LoginThrottle _logins = new(
        exception => exception is DbException refused && target.Dialect.Classify(refused) == SqlFailure.LoginFailed,
        BootClock.Instance);

    private Task _replacing = Task.CompletedTask;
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
    public async Task<DbConnection> RentAsync(CancellationToken cancellationToken, bool waitsForKept = true)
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
            if (_hasKeptOne && waitsForKept)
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
        if (Reuse(connection) is { } surplus)
            await CloseAsync(surplus);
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
                if (connection is not null)
                    _replaceAt.Remove(connection);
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

    /// <param name="waiter">The statement that needs the connection, or null if it replaces the kept one.</param>
    /// <returns>Whether the waiter got this connection.</returns>
    private async Task<bool> OpenForAsync(TaskCompletionSource<DbConnection>? waiter)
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

            connection = await _logins.RunAsync(async () =>
            {
                connection = target.CreateConnection();
                if (connection.State != ConnectionState.Open)
                    await target.Dialect.OpenAsync(connection, target.IsMySqlData ? default : limit.Token);
                return connection;
            });
            lock (_gate)
                _replaceAt[connection] = BootClock.Instance.After(_keepTime);
        }
        catch (Exception exception)
        {
            waiter?.TrySetException(exception);
            await CloseAsync(connection);
            return false;
        }

        if (waiter?.TrySetResult(connection) == true)
            return true;
        await ReturnAsync(connection);
        return false;
    }

    /// <summary>Passes a connection on or keeps it, and returns the connection to close, if any.</summary>
    private DbConnection? Reuse(DbConnection connection)
    {
        // A reused SQLite connection would keep writing to a file that has been deleted or replaced.
        if (target.Dialect.Kind == SqlDialect.Sqlite)
            return connection;
        lock (_gate)
        {
            if (BootClock.Instance.GetTimestamp() is var now && now >= _replaceAt[connection])
            {
                if (_replaceAt.Values.Max() > now)
                    return connection;
                if (_replacing.IsCompleted)
                    _replacing = IsolatedTask.Start(() => OpenForAsync(null));
            }

            if (_waiters.Exists(waiter => waiter.TrySetResult(connection)))
                return null;
            if (_isDisposed || target.MaxPoolSize == 1 ||
                (_kept is not null && _replaceAt[_kept] > _replaceAt[connection]))
                return connection;
            (var older, _kept) = (_kept, connection);
            return older;
        }
    }
}
