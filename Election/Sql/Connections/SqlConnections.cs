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
/// On a slow server, a statement's timeout is too short for those extra statements, so every concurrent statement keeps
/// a connection.
/// </remarks>
internal sealed class SqlConnections(SqlTarget target, SessionCheck sessions) : IAsyncDisposable
{
    /// <summary>The longest time between two exchanges of the kept connection.</summary>
    private static readonly TimeSpan MaxKeepTime = TimeSpan.FromMinutes(1);

    /// <summary>
    /// How long a statement waits for the kept connection before it opens another. Opening costs extra statements,
    /// because drivers reset a pooled session.
    /// </summary>
    private static readonly TimeSpan KeptConnectionWait = TimeSpan.FromMilliseconds(25);

    /// <summary>
    /// A statement on a pooled connection needs three round trips or more. Above this duration of one, they may exceed
    /// the shortest timeout.
    /// </summary>
    private static readonly TimeSpan SlowStatement = TimeSpan.FromMilliseconds(200);

    /// <summary>How long disposal waits for abandoned statements, which an unavailable server may never end.</summary>
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly TaskCompletionSource _allClosed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<TaskCompletionSource<DbConnection>> _waiters = [];
    private readonly HashSet<TaskCompletionSource<DbConnection>> _waitersAtLimit = [];
    private readonly HashSet<DbConnection> _borrowed = [];
    private readonly Dictionary<DbConnection, long> _replaceAt = [];
    private readonly List<DbConnection> _kept = [];
    private readonly int _maxKept = Math.Min(target.MaxPoolSize / 2 ?? int.MaxValue, StatementRunner.MaxConcurrency);
    private readonly TimeSpan _keepTime =
        target.ConnectionLifetime / 4 is { } quarter && quarter < MaxKeepTime ? quarter : MaxKeepTime;

    private readonly LoginThrottle _logins = new(
        exception => exception is DbException refused && target.Dialect.Classify(refused) == SqlFailure.LoginFailed,
        BootClock.Instance);

    private Task _replacing = Task.CompletedTask;
    private volatile bool _hasKeptOne;
    private volatile bool _isServerSlow;
    private long _spareCount;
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
            if (_kept is [var kept, ..])
            {
                _kept.RemoveAt(0);
                _hasKeptOne = true;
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
            {
                _waiters.Remove(waiter);
                _waitersAtLimit.Remove(waiter);
            }
        }
    }

    public void OnStatementCompleted(TimeSpan duration) => _isServerSlow = duration > SlowStatement;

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
                if (connection is not null && _borrowed.Remove(connection))
                {
                    _replaceAt.Remove(connection);
                    OpenForWaiterAtLimit();
                }

                if (--_openCount == 0 && _isDisposed)
                    _allClosed.TrySetResult();
            }
        }
    }

    /// <summary>Waits for the connections that are in use, so that the caller can then delete a SQLite file.</summary>
    public async ValueTask DisposeAsync()
    {
        DbConnection[] kept;
        lock (_gate)
        {
            kept = [.. _kept];
            _kept.Clear();
            _isDisposed = true;
            if (_openCount == 0)
                return;
        }

        foreach (var connection in kept)
            await CloseAsync(connection);
        await _allClosed.Task.CompletesWithinAsync(CloseTimeout, BootClock.Instance);
    }

    /// <param name="waiter">The statement that needs the connection, or null if it replaces the kept one.</param>
    /// <returns>Whether the waiter got this connection.</returns>
    private async Task<bool> OpenForAsync(TaskCompletionSource<DbConnection>? waiter)
    {
        // The limit is separate from the statement's, so that a slow open still serves a later statement.
        using var limit = new CancellationTokenSource(RequestTimeout.Max * 2, BootClock.Instance);
        DbConnection? connection = null;
        DbConnection? ready = null;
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
            if (TryBorrow(connection, waiter))
            {
                await sessions.CheckInAdvanceAsync(connection);
                lock (_gate)
                    _replaceAt[connection] = BootClock.Instance.After(_keepTime);
                ready = connection;
            }
        }
        catch (Exception exception)
        {
            waiter?.TrySetException(exception);
        }

        if (ready is null)
        {
            await CloseAsync(connection);
            return false;
        }

        if (waiter?.TrySetResult(ready) == true)
            return true;
        await ReturnAsync(ready);
        return false;
    }

    /// <summary>
    /// Counts a connection toward the store's limit. At that limit, returns false, and the statement waits until
    /// another connection is returned or closed.
    /// </summary>
    /// <remarks>
    /// The limit on statements is not enough, because a session check outlasts a statement that has timed out.
    /// </remarks>
    private bool TryBorrow(DbConnection connection, TaskCompletionSource<DbConnection>? waiter)
    {
        lock (_gate)
        {
            // A replacement is exempt, because the connection that it replaces is closed only afterwards.
            if (waiter is null || _borrowed.Count < StatementRunner.GetConnectionLimit(target))
            {
                _borrowed.Add(connection);
                return true;
            }

            if (_waiters.Contains(waiter))
                _waitersAtLimit.Add(waiter);

            return false;
        }
    }

    /// <summary>Uses the capacity that a closed connection has left. The caller must hold the lock.</summary>
    private void OpenForWaiterAtLimit()
    {
        var waiter = _waiters.Find(_waitersAtLimit.Contains);
        if (waiter is null)
            return;

        _waitersAtLimit.Remove(waiter);
        _ = IsolatedTask.Start(() => OpenForAsync(waiter));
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
            if (_isDisposed || target.MaxPoolSize == 1)
                return connection;

            _kept.Add(connection);
            if (!_isServerSlow || _kept.Count > _maxKept)
                return RemoveSpare();

            if (_kept.Count > 1)
            {
                var spareNumber = ++_spareCount;
                _ = IsolatedTask.Start(() => CloseUnusedSparesAsync(spareNumber));
            }

            return null;
        }
    }

    /// <summary>Closes the spare connections after a pause, and returns false if another was kept meanwhile.</summary>
    private async Task<bool> CloseUnusedSparesAsync(long spareNumber)
    {
        await Task.Delay(RequestTimeout.Max, BootClock.Instance);
        while (true)
        {
            DbConnection? spare;
            lock (_gate)
            {
                if (_spareCount != spareNumber)
                    return false;

                spare = RemoveSpare();
            }

            if (spare is null)
                return true;

            await CloseAsync(spare);
        }
    }

    /// <summary>Removes the oldest kept connection, unless it is the only one. The caller must hold the lock.</summary>
    private DbConnection? RemoveSpare()
    {
        if (_kept.Count <= 1)
            return null;

        var oldest = _kept.MinBy(connection => _replaceAt[connection])!;
        _kept.Remove(oldest);
        return oldest;
    }
}
