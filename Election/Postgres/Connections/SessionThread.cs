using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using AspireElection.Timing;
using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>
/// A dedicated thread that owns a session while it holds leases. It uses only Npgsql's synchronous calls, because a
/// pending asynchronous read blocks the connection until a pool thread is free to complete it.
/// </summary>
/// <remarks>
/// Each task completes on this thread, and its caller continues there. The keeper's loop therefore moves to this thread
/// with its first call, and needs no pool thread from then on. A synchronous wait cannot be canceled, so another
/// connection ends it with a notification. That needs the pool and can fail, so every wait is also bounded.
/// </remarks>
[SuppressMessage("Design", "CA1001", Justification = "The queue has no wait handle to free.")]
internal sealed class SessionThread
{
    /// <summary>Even if its wake-up is lost, a release completes before its caller stops waiting.</summary>
    private static readonly TimeSpan LongestWait = LeaseKeeper.CloseTimeout * 0.9;

    [ThreadStatic]
    private static bool t_isRunningCall;

    private readonly NpgsqlConnection _connection;
    private readonly SessionInput _input;
    private readonly Action _notify;
    private readonly TimeProvider _clock;
    private readonly TimeSpan _maxWait;
    private readonly BlockingCollection<Action> _calls = [];
    private readonly Lock _gate = new();

    // Work may have been posted before this thread existed, so the first wait returns immediately.
    private bool _isWoken = true;
    private long _waitEndsAt = long.MinValue;

    /// <param name="connection">An open connection on which no call is pending.</param>
    /// <param name="input">The input of that connection.</param>
    /// <param name="renewPeriod">How often the session's leases are renewed.</param>
    /// <param name="notify">Sends a notification to this session from another one. Must not block.</param>
    /// <param name="clock">The clock of the timestamps.</param>
    public SessionThread(
        NpgsqlConnection connection, SessionInput input, TimeSpan renewPeriod, Action notify, TimeProvider clock)
    {
        _connection = connection;
        _input = input;
        _notify = notify;
        _clock = clock;
        _maxWait = renewPeriod / 3 < LongestWait ? renewPeriod / 3 : LongestWait;
        // The thread inherits the caller's execution context, in which statements are not traced.
        new Thread(Run) { IsBackground = true, Name = "election session" }.Start();
    }

    /// <summary>Whether the caller is a call that <see cref="RunAsync"/> has started, and should block.</summary>
    public static bool IsRunningCall => t_isRunningCall;

    /// <summary>Runs a call on this thread, after the earlier ones.</summary>
    public Task RunAsync(Func<Task> call)
    {
        var completion = new TaskCompletionSource();
        _calls.Add(() => completion.SetFromTask(RunToEnd(call)));
        return completion.Task;
    }

    /// <summary>Waits until the timestamp, a wake-up or a message of the server. It may return earlier.</summary>
    /// <returns>The error that ended the session, or null if the session is still open.</returns>
    public Task<Exception?> IdleAsync(long until)
    {
        var completion = new TaskCompletionSource<Exception?>();
        _calls.Add(() => completion.SetResult(Idle(until)));
        return completion.Task;
    }

    /// <summary>Ends the current wait. If there is none, the next wait returns immediately.</summary>
    public void Wake() => Wake(tolerance: TimeSpan.Zero);

    /// <summary>Like <see cref="Wake()"/>, but saves the notification if the wait is about to end anyway.</summary>
    public void WakeSoon() => Wake(tolerance: _maxWait / 4);

    /// <summary>Ends the thread after its pending calls. No further call may be made.</summary>
    public void Stop() => _calls.CompleteAdding();

    private static Task RunToEnd(Func<Task> call)
    {
        t_isRunningCall = true;
        try
        {
            var task = call();
            // A rare call, such as one that re-creates the tables, is asynchronous and finishes on the pool.
            Task.WaitAny(task);
            return task;
        }
        catch (Exception exception)
        {
            return Task.FromException(exception);
        }
        finally
        {
            t_isRunningCall = false;
        }
    }

    private void Run()
    {
        foreach (var call in _calls.GetConsumingEnumerable())
            call();
    }

    private void Wake(TimeSpan tolerance)
    {
        lock (_gate)
        {
            _isWoken = true;
            if (_clock.Until(_waitEndsAt) <= tolerance)
                return;

            // One notification per wait is enough.
            _waitEndsAt = long.MinValue;
        }

        _notify();
    }

    private Exception? Idle(long until)
    {
        try
        {
            var timeout = BeginWait(until);
            // Npgsql takes a timeout of zero for no limit.
            if (timeout > TimeSpan.Zero && _input.Wait(timeout.ForTimer()))
                _connection.Wait(timeout.ForTimer());
            return null;
        }
        catch (Exception exception)
        {
            return exception;
        }
        finally
        {
            EndWait();
        }
    }

    /// <summary>Returns how long to wait, which is zero after a wake-up.</summary>
    private TimeSpan BeginWait(long until)
    {
        lock (_gate)
        {
            if (_isWoken)
                return TimeSpan.Zero;

            _waitEndsAt = Math.Min(until, _clock.After(_maxWait));
            return _clock.Until(_waitEndsAt);
        }
    }

    private void EndWait()
    {
        lock (_gate)
        {
            _isWoken = false;
            _waitEndsAt = long.MinValue;
        }
    }
}
