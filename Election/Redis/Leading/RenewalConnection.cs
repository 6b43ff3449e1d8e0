using System.Net;
using AspireElection.Timing;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>
/// The connection to one server for blocking renewals. It opens when it is used or prepared, and closes when it has
/// been idle for a while.
/// </summary>
internal sealed class RenewalConnection(IConnectionMultiplexer client, EndPoint server, TimeProvider clock)
    : IDisposable
{
    private const int IdleLeaseDurations = 2;

    /// <summary>Held during requests, so a pool thread must not wait for it.</summary>
    private readonly Lock _gate = new();
    private readonly Lock _preparationGate = new();
    private volatile BlockingConnection? _connection;
    private volatile bool _isDisposed;
    private ITimer? _idleTimer;
    private TimeSpan _longestLeaseDuration;
    private Task _preparation = Task.CompletedTask;
    private long _preparedAt = long.MinValue;

    /// <summary>The first attempt starts after half of the trust window, and must leave time for a second.</summary>
    public static TimeSpan TimeoutFor(TimeSpan leaseDuration) => RequestTimeout.ForLease(leaseDuration / 2);

    /// <summary>
    /// Opens the connection, or keeps it alive once per lease duration, on a dedicated thread. Completes
    /// when it is open or the attempt has failed.
    /// </summary>
    public Task PrepareAsync(TimeSpan leaseDuration)
    {
        lock (_preparationGate)
        {
            var interval = _connection is null ? TimeoutFor(leaseDuration) : leaseDuration;
            if (_preparation.IsCompleted && _preparedAt <= clock.After(-interval))
            {
                _preparedAt = clock.GetTimestamp();
                _preparation = Task.Factory.StartNew(
                    () => Prepare(leaseDuration),
                    CancellationToken.None,
                    TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously,
                    TaskScheduler.Default);
            }

            return _connection is null ? _preparation : Task.CompletedTask;
        }
    }

    /// <inheritdoc cref="BlockingConnection.Send"/>
    public List<string> Send(IReadOnlyList<byte[]> commands, TimeSpan leaseDuration)
    {
        EnsureOpen(leaseDuration);
        lock (_gate)
        {
            var connection = _connection ?? throw new IOException("The connection was closed.");
            var isUsable = false;
            try
            {
                var responses = connection.Send(commands, TimeoutFor(leaseDuration));
                isUsable = responses.TrueForAll(response => response is [':' or '+', ..]);
                return responses;
            }
            finally
            {
                // A late response would be taken for that of the next request, and after an error, the address may
                // name another server.
                if (isUsable && !_isDisposed)
                    RestartIdleTimer(leaseDuration);
                else
                    Close();
            }
        }
    }

    public void Dispose()
    {
        _isDisposed = true;
        CloseUnlessBusy();
    }

    private void Prepare(TimeSpan leaseDuration)
    {
        try
        {
            // Servers and load balancers close idle connections.
            Send([Resp.Command("PING")], leaseDuration);
        }
        catch (Exception)
        {
            // A renewal that needs the connection tries again, and its error is logged.
        }
    }

    private void EnsureOpen(TimeSpan leaseDuration)
    {
        lock (_gate)
        {
            if (_connection is { HasClosed: false })
                return;

            Close();
        }

        // Outside the lock, a preparation whose handshake hangs cannot delay a renewal.
        var database = client.GetDatabase().Database;
        var opened = BlockingConnection.Open(server, ClientSettings.Of(client), database, TimeoutFor(leaseDuration));
        lock (_gate)
        {
            Close();
            _connection = opened;
        }
    }

    private void RestartIdleTimer(TimeSpan leaseDuration)
    {
        // Elections with different lease durations can share a store.
        if (leaseDuration > _longestLeaseDuration)
            _longestLeaseDuration = leaseDuration;

        _idleTimer?.Dispose();
        _idleTimer = clock.CreateTimer(
            _ => CloseUnlessBusy(), null, _longestLeaseDuration * IdleLeaseDurations, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Does not wait for a request in progress, which restarts the idle timer.</summary>
    private void CloseUnlessBusy()
    {
        if (!_gate.TryEnter())
            return;

        try
        {
            Close();
        }
        finally
        {
            _gate.Exit();
        }
    }

    private void Close()
    {
        _idleTimer?.Dispose();
        _connection?.Dispose();
        _connection = null;
    }
}
