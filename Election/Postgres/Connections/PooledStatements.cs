using AspireElection.Timing;
using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>
/// Runs membership and ledger statements on pooled connections. Every setting that they change is local to their
/// transaction, because another client of a pooler may use the connection next.
/// </summary>
internal sealed class PooledStatements(
    StoreConnections connections, PostgresSchema schema, PostgresErrors errors, TimeProvider clock)
    : IDisposable
{
    private static readonly TimeSpan YieldDuration = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// How long a call may continue after it was canceled or a session has broken. If its connection still works, the
    /// statement thus ends before the caller sends the next one.
    /// </summary>
    private static readonly TimeSpan AbandonDelay = TimeSpan.FromSeconds(1);

    private readonly SemaphoreSlim _slots = new(StoreConnections.PoolSize);
    private volatile bool _hasTables;
    private volatile Task _yieldDelay = Task.CompletedTask;
    private TaskCompletionSource _sessionBroken = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>
    /// Delays pooled statements after a full batch of leases was acquired, so that they do not slow the next batch.
    /// </summary>
    public void YieldToAcquisitions() => _yieldDelay = Task.Delay(YieldDuration, clock);

    /// <summary>
    /// Replaces the pooled connections and abandons their calls. Whatever has broken a lease's session, such as a new
    /// address of the server, may have left them silent, and each would take a command timeout to show that.
    /// </summary>
    public void OnSessionBroken()
    {
        connections.ClearPool();
        var next = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Interlocked.Exchange(ref _sessionBroken, next).SetResult();
    }

    /// <summary>
    /// Runs the statements and returns the result rows. The statements are created after connecting, and again for each
    /// retry.
    /// </summary>
    public async Task<List<T>> QueryAsync<T>(
        Func<NpgsqlBatchCommand[]> statements, Func<NpgsqlDataReader, T> readRow, CancellationToken cancellationToken)
    {
        await _yieldDelay.WaitAsync(cancellationToken);
        for (var retries = 0; ; retries++)
        {
            await _slots.WaitAsync(cancellationToken);
            try
            {
                return await UseUnlessBrokenAsync(QueryOnAsync, cancellationToken);
            }
            catch (PostgresException exception)
                when (retries == 0 && exception.SqlState == PostgresErrorCodes.UndefinedTable)
            {
                _hasTables = false;
            }
            catch (PostgresException exception)
                when (PostgresErrors.ShouldRetry(exception, retries) ||
                    (retries == 0 && exception.SqlState == PostgresErrorCodes.IdleSessionTimeout))
            {
                // Nothing was written, so a retry is safe. A role's idle_session_timeout also ends idle pooled
                // sessions.
            }
            catch (Exception exception) when (PostgresErrors.IsServerError(exception))
            {
                throw errors.Unavailable(exception);
            }
            finally
            {
                _slots.Release();
            }
        }

        async Task<List<T>> QueryOnAsync(NpgsqlConnection connection, CancellationToken abort)
        {
            if (!_hasTables)
                await schema.EnsureAsync(connection, abort);
            _hasTables = true;
            var isUnreplicated = false;
            // The server sends this notice when a commit stops waiting for its standbys. The write is kept locally.
            connection.Notice += (_, e) => isUnreplicated |= e.Notice.Routine == "SyncRepWaitForLSN";
            var rows = await schema.QueryAsync(connection, statements(), readRow, abort);
            return isUnreplicated
                ? throw errors.CreateException(
                    "the write waits for a synchronous standby that is unavailable; restore it, " +
                    "or remove it from synchronous_standby_names")
                : rows;
        }
    }

    public Task RunAsync(Func<NpgsqlBatchCommand[]> statements, CancellationToken cancellationToken) =>
        QueryAsync(statements, _ => true, cancellationToken);

    /// <summary>Refuses tables that are split over two schemas, which only a connection initializer can find.</summary>
    /// <remarks>Any other error may be a passing one, such as a failover, and does not fail a start.</remarks>
    public async Task CheckTablesAsync(CancellationToken cancellationToken)
    {
        if (!connections.HasInitializer || connections.Schema is not null)
            return;

        try
        {
            await connections.UsePooledAsync(Task.FromResult, cancellationToken);
        }
        catch (SplitTablesException split)
        {
            throw errors.Unavailable(split);
        }
    }

    public void Dispose() => _slots.Dispose();

    private async Task<T> UseUnlessBrokenAsync<T>(
        Func<NpgsqlConnection, CancellationToken, Task<T>> statements, CancellationToken cancellationToken)
    {
        var sessionBroken = Volatile.Read(ref _sessionBroken).Task;
        // The source has no timer, and an abandoned call still uses its token.
        var abort = new CancellationTokenSource();
        using var forwarding = cancellationToken.UnsafeRegister(_ => ElectionThreads.Default.Cancel(abort), null);
        var call = connections.UsePooledAsync(connection => statements(connection, abort.Token), abort.Token);
        // Npgsql ends a canceled call only after its cancel request, which has to time out if packets are dropped.
        Task endedOrBroken = Task.WhenAny(call, sessionBroken);
        await endedOrBroken.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        try
        {
            return await new ValueTask<T>(call).WithTimeout(AbandonDelay, clock, CancellationToken.None);
        }
        catch (TimeoutException)
        {
            // A call that is still connecting must not write after it was reported as failed.
            ElectionThreads.Default.Cancel(abort);
            cancellationToken.ThrowIfCancellationRequested();
            throw;
        }
        catch (OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw;
        }
    }
}
