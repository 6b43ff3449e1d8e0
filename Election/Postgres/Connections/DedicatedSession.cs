using System.Data;
using AspireElection.Timing;
using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>An unpooled connection whose calls fail as soon as another server is known to be the primary.</summary>
/// <param name="connection">The open connection.</param>
/// <param name="primary">The server that the connection reached.</param>
/// <param name="leaseDuration">The lease duration of the terms that the session may hold.</param>
/// <param name="clock">Delays the closing of an abandoned connection.</param>
internal sealed class DedicatedSession(
    NpgsqlConnection connection, Primary primary, TimeSpan leaseDuration, TimeProvider clock)
    : IAsyncDisposable
{
    private static readonly TimeSpan MinProbeDelay = TimeSpan.FromMilliseconds(500);

    private readonly SessionInput _input = new(connection);
    private Task _call = Task.CompletedTask;
    private volatile SessionThread? _thread;

    public NpgsqlConnection Connection => connection;

    /// <summary>The thread that runs all calls, or null while they are asynchronous.</summary>
    public SessionThread? Thread => _thread;

    public bool IsOpen => connection.State == ConnectionState.Open && !primary.Replaced.IsCompleted;

    /// <summary>Returns how late a response may be before the store probes for a new primary.</summary>
    public static TimeSpan ProbeDelayFor(TimeSpan leaseDuration) =>
        TimeSpan.FromTicks(
            Math.Clamp(leaseDuration.Ticks / 8, MinProbeDelay.Ticks, PrimaryLocator.DefaultProbeDelay.Ticks));

    /// <param name="statements">Runs the SQL statements on <see cref="Connection"/>.</param>
    /// <param name="expected">How long the statements may legitimately block in the server.</param>
    public Task RunAsync(Func<Task> statements, TimeSpan expected = default)
    {
        if (primary.Failure is { } failure)
            return Task.FromException(failure);

        _call = _thread?.RunAsync(statements) ?? statements();
        return primary.WaitAsync(_call, expected, ProbeDelayFor(leaseDuration));
    }

    /// <inheritdoc cref="RunAsync"/>
    public async Task<T> QueryAsync<T>(Func<Task<T>> statements, TimeSpan expected = default)
    {
        Task<T>? call = null;
        await RunAsync(() => call = statements(), expected);
        return await call!;
    }

    /// <summary>Moves all further calls to a dedicated thread. No call may be pending.</summary>
    public void StartThread(TimeSpan renewPeriod, Action notify) =>
        _thread = new SessionThread(connection, _input, renewPeriod, notify, clock);

    /// <summary>Makes further calls asynchronous again.</summary>
    public void StopThread() => Interlocked.Exchange(ref _thread, null)?.Stop();

    /// <summary>
    /// Waits until the signal is set, the deadline passes, or the server sends a message. A closed session is detected
    /// immediately. A <see cref="Thread"/> must be woken separately.
    /// </summary>
    /// <returns>The error that ended the session, or null if the session is still open.</returns>
    public Task<Exception?> IdleAsync(WakeSignal wakeSignal, long until) =>
        _thread is { } thread ? IdleOnThreadAsync(thread, until) : IdleOnPoolAsync(wakeSignal, until);

    public ValueTask DisposeAsync()
    {
        StopThread();
        if (!primary.Replaced.IsCompleted)
            return connection.DisposeAsync();
        _ = CloseLaterAsync();
        return default;
    }

    private async Task<Exception?> IdleOnThreadAsync(SessionThread thread, long until)
    {
        var idle = thread.IdleAsync(until);
        _call = idle;
        await Task.WhenAny(idle, primary.Replaced);
        return primary.Failure ?? await idle;
    }

    private async Task<Exception?> IdleOnPoolAsync(WakeSignal wakeSignal, long until)
    {
        var signaled = wakeSignal.WaitUntilAsync(until).AsTask();
        if (signaled.IsCompleted)
            return primary.Failure;

        var interrupted = Task.WhenAny(signaled, primary.Replaced);
        await Task.WhenAny(interrupted, _input.WaitAsync());
        var error = _input.IsAvailable ? await ReadMessageAsync(interrupted) : null;
        if (!signaled.IsCompleted)
            wakeSignal.Set();
        await signaled;
        return error ?? primary.Failure;
    }

    /// <summary>Reads one message unless it is interrupted, and returns the error if the session has ended.</summary>
    private async Task<Exception?> ReadMessageAsync(Task interrupted)
    {
        if (connection.State != ConnectionState.Open)
            return new NpgsqlException("the session has ended");

        using var idle = new CancellationTokenSource();
        var read = connection.WaitAsync(idle.Token);
        // This cancels only the pending read on the connection. The PostgreSQL session stays open.
        if (await Task.WhenAny(read, interrupted) != read)
            idle.Cancel();
        await read.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return read.Exception?.InnerException;
    }

    /// <summary>
    /// Closes the connection after one lease duration. If the old server is still running, closing it sooner would
    /// release its locks before their leaders have stepped down.
    /// </summary>
    private async Task CloseLaterAsync()
    {
        await Task.WhenAll(_call, Task.Delay(leaseDuration, clock))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await connection.DisposeAsync().AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
