using System.Net;
using System.Runtime.CompilerServices;
using AspireElection.Timing;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>Reconnects a client whose server was demoted, once its only address leads to a primary again.</summary>
/// <remarks>
/// A DNS name or a Kubernetes service redirects only new connections. The client has no method to reconnect, but it
/// replaces a connection that the server closes after QUIT. Subscriptions usually have a second connection, on which
/// the client's public API cannot send that command.
/// </remarks>
internal sealed class PrimaryReconnect
{
    /// <summary>Unlike INFO itself, the script responds with a single line.</summary>
    private const string IsReplicaScript =
        "return string.find(redis.call('INFO', 'replication'), 'role:slave') and 1 or 0";

    private static readonly ConditionalWeakTable<IConnectionMultiplexer, PrimaryReconnect> Shared = [];

    private static readonly TimeSpan StepTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan FirstDelay = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan MaxDelayAfterCheck = TimeSpan.FromSeconds(4);

    /// <summary>A reconnect can fail the application's commands, so one that does not help becomes rare.</summary>
    private static readonly TimeSpan MaxDelayAfterReconnect = TimeSpan.FromSeconds(30);

    /// <summary>An error that comes this long after the last attempt belongs to another failover.</summary>
    private static readonly TimeSpan QuietPeriod = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly IConnectionMultiplexer _client;
    private readonly TimeProvider _clock;
    private volatile bool _hasReconnected;
    private bool _isAttempting;
    private long _attemptedAt;
    private TimeSpan _delay;

    private PrimaryReconnect(IConnectionMultiplexer client, TimeProvider clock)
    {
        _client = client;
        _clock = clock;
        _attemptedAt = clock.GetTimestamp();
    }

    /// <summary>
    /// Starts an attempt in the background if a replica refused the request and an attempt is due. All stores and
    /// caches of a client share the attempts.
    /// </summary>
    public static void OnRequestFailed(IConnectionMultiplexer client, TimeProvider clock, Exception error)
    {
        // Before Redis 7, the error of a script does not start with the code.
        var isReadOnly = error is RedisServerException && error.Message.Contains("READONLY", StringComparison.Ordinal);
        if (isReadOnly && FindOnlyAddress(client) is { } address)
            Shared.GetValue(client, _ => new PrimaryReconnect(client, clock)).StartIfDue(address);
    }

    /// <summary>Whether the client was reconnected, so that its subscriptions may be on another server.</summary>
    public static bool HasReconnected(IConnectionMultiplexer client) =>
        Shared.TryGetValue(client, out var reconnect) && reconnect._hasReconnected;

    /// <summary>Returns null for a client that has another way to find the primary.</summary>
    private static EndPoint? FindOnlyAddress(IConnectionMultiplexer client)
    {
        if (client.CopyOptions().ServiceName is { Length: > 0 })
            return null;

        return client.GetServers() is [{ ServerType: ServerType.Standalone } server] ? server.EndPoint : null;
    }

    private void StartIfDue(EndPoint address)
    {
        lock (_lock)
        {
            var elapsed = _clock.GetElapsedTime(_attemptedAt);
            if (_isAttempting || elapsed < _delay)
                return;

            if (elapsed > QuietPeriod)
                _delay = TimeSpan.Zero;
            _isAttempting = true;
        }

        _ = DetachedTask.Start(() => AttemptAsync(address));
    }

    private async Task AttemptAsync(EndPoint address)
    {
        var maxDelay = MaxDelayAfterCheck;
        try
        {
            using var untraced = Untraced.StartRequest();
            var isReplica = await Task.Factory.StartNew(
                () => LeadsToReplica(address),
                CancellationToken.None,
                TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously,
                TaskScheduler.Default);
            if (isReplica)
                return;

            maxDelay = MaxDelayAfterReconnect;
            _hasReconnected = true;
            await _client.GetDatabase().ExecuteAsync("QUIT", [], CommandFlags.FireAndForget);
        }
        catch (Exception)
        {
            // If the address accepts no connection, the client keeps the one that still serves reads. The next refused
            // request reports the replica, and starts another attempt.
        }
        finally
        {
            EndAttempt(maxDelay);
        }
    }

    /// <summary>Whether a new connection reaches a replica too, or a server that is not ready. Blocks.</summary>
    private bool LeadsToReplica(EndPoint address)
    {
        try
        {
            var settings = ClientSettings.Of(_client);
            using var connection = BlockingConnection.Open(address, settings, database: 0, StepTimeout);
            return connection.Send([Resp.Command("EVAL", IsReplicaScript, "0")], StepTimeout) is not [":0"];
        }
        catch (NotSupportedException)
        {
            // Only the client itself can connect, for example through its tunnel.
            return false;
        }
    }

    private void EndAttempt(TimeSpan maxDelay)
    {
        lock (_lock)
        {
            _delay = TimeSpan.FromTicks(Math.Clamp(_delay.Ticks * 2, FirstDelay.Ticks, maxDelay.Ticks));
            _attemptedAt = _clock.GetTimestamp();
            _isAttempting = false;
        }
    }
}
