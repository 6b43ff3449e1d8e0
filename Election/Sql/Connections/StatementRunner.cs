using System.Data.Common;
using System.Diagnostics.CodeAnalysis;
using AspireElection.Timing;

namespace AspireElection.Stores.Sql;

/// <summary>Runs the store's statements, and stops waiting for each at its timeout whatever the driver does.</summary>
[SuppressMessage("Design", "CA2213", Justification = "The semaphores have no wait handles to free.")]
internal sealed class StatementRunner(SqlTarget target, SessionCheck sessions, SqlErrors errors) : IAsyncDisposable
{
    /// <summary>Forty nodes then fit in the default connection limit of MySQL and MariaDB.</summary>
    public const int MaxConcurrency = 3;

    /// <summary>The limit that includes abandoned statements, which some drivers keep running.</summary>
    private const int MaxUnfinished = 8;

    // SQLite has one writer, so concurrent statements would only wait for each other's file locks.
    private readonly SemaphoreSlim _slots = new(target.Dialect.Kind == SqlDialect.Sqlite ? 1 : MaxConcurrency);
    private readonly SemaphoreSlim _unfinished = new(GetConnectionLimit(target));

    private readonly SessionCheck _sessions = sessions;
    private readonly SqlConnections _connections = new(target, sessions);

    private DemotedSessions Demoted =>
        LazyInitializer.EnsureInitialized(ref field, () => new(target.Dialect, _connections));

    /// <summary>Returns how many connections statements may occupy: half of the pool, from two to eight.</summary>
    public static int GetConnectionLimit(SqlTarget target) =>
        Math.Clamp(target.MaxPoolSize / 2 ?? MaxUnfinished, 2, MaxUnfinished);

    /// <exception cref="StoreUnavailableException">The statement failed or timed out.</exception>
    public async Task<T> RunAsync<T>(
        Func<DbConnection, CancellationToken, Task<T>> statement, CancellationToken timeout)
    {
        var (hasSlot, isCounted, connection) = (false, false, (DbConnection?)null);
        var abort = new StatementAbort();
        var calledAt = BootClock.Instance.GetTimestamp();
        var waitForConnection = TimeSpan.Zero;
        try
        {
            await _slots.WaitAsync(timeout);
            hasSlot = true;
            await _unfinished.WaitAsync(timeout);
            isCounted = true;
            connection = await _connections.RentAsync(timeout);
            waitForConnection = BootClock.Instance.GetElapsedTime(calledAt);
            return await IsolatedTask.Start(() => RunAsync(connection, statement, abort.Token)).AbandonOn(timeout);
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            // An abort costs the connection, so the server gets the whole timeout first. Otherwise, each connection
            // that opens slowly would be lost to the statement that has waited for it, and none would ever be kept.
            abort.RequestAfter(waitForConnection);
            throw errors.TimedOut(isOpening: isCounted ? connection is null : _connections.HasWaiters);
        }
        catch (Exception exception) when (exception is not StoreUnavailableException)
        {
            throw errors.Translate(exception);
        }
        finally
        {
            if (hasSlot)
                _slots.Release();
            if (isCounted && connection is null)
                _unfinished.Release();
        }
    }

    public ValueTask DisposeAsync() => _connections.DisposeAsync();

    private async Task<T> RunAsync<T>(
        DbConnection connection, Func<DbConnection, CancellationToken, Task<T>> statement, CancellationToken abort)
    {
        try
        {
            T result;
            try
            {
                await _sessions.EnsureSuitableAsync(connection, abort);
                var sentAt = BootClock.Instance.GetTimestamp();
                result = await statement(connection, abort);
                _connections.OnStatementCompleted(BootClock.Instance.GetElapsedTime(sentAt));
                // The driver's cancellation may still be on its way, and would hit the connection's next statement.
                abort.ThrowIfCancellationRequested();
            }
            catch (Exception exception)
            {
                if (exception is DbException error && target.Dialect.Classify(error) == SqlFailure.ReadOnly)
                    await Demoted.EndAsync(connection, abort);
                else
                    await _connections.CloseAsync(connection);
                throw;
            }

            await _connections.ReturnAsync(connection);
            return result;
        }
        finally
        {
            _unfinished.Release();
        }
    }
}
