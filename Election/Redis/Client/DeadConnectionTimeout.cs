using System.Runtime.CompilerServices;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>Makes the client replace an unresponsive connection after about two lease durations.</summary>
/// <remarks>
/// A connection that a firewall has dropped stays open. The client replaces it after four times its
/// <see cref="ConfigurationOptions.AsyncTimeout"/>, 20 s by default. That timeout also applies to the application's
/// commands, so it is lowered only while the server is unresponsive, and only if it has its default value.
/// </remarks>
internal sealed class DeadConnectionTimeout
{
    private const int MinMilliseconds = 1000;

    private static readonly int DefaultMilliseconds = new ConfigurationOptions().AsyncTimeout;
    private static readonly ConditionalWeakTable<ConfigurationOptions, DeadConnectionTimeout> Shared = [];

    private readonly Lock _lock = new();
    private readonly ConfigurationOptions _options;
    private int _milliseconds = DefaultMilliseconds;
    private bool _isLowered;

    /// <summary>One bit for each <see cref="ConnectionType"/> whose last request timed out.</summary>
    private volatile int _unresponsive;

    private DeadConnectionTimeout(IConnectionMultiplexer connection, ConfigurationOptions options)
    {
        _options = options;
        // The store may never send another request on the connection that timed out.
        connection.ConnectionRestored += (_, e) => Restore(e.ConnectionType);
    }

    /// <summary>
    /// The instance shared by all users of a Redis client's options; null if the options are inaccessible.
    /// </summary>
    public static DeadConnectionTimeout? For(IConnectionMultiplexer connection) =>
        connection.LiveOptions() is { } options ? Shared.GetValue(options, o => new(connection, o)) : null;

    /// <summary>Registers an election's lease duration. The shortest one determines the lowered AsyncTimeout.</summary>
    public void Register(TimeSpan leaseDuration)
    {
        lock (_lock)
            _milliseconds = (int)Math.Clamp(leaseDuration.TotalMilliseconds / 2, MinMilliseconds, _milliseconds);
    }

    /// <summary>Lowers the Redis client's AsyncTimeout after a request timed out.</summary>
    public void Lower(ConnectionType connection)
    {
        lock (_lock)
        {
            _unresponsive |= 1 << (int)connection;
            if (_milliseconds < DefaultMilliseconds && _options.AsyncTimeout == DefaultMilliseconds)
                (_options.AsyncTimeout, _isLowered) = (_milliseconds, true);
        }
    }

    /// <summary>
    /// Restores the Redis client's AsyncTimeout once neither its interactive nor its subscription connection is
    /// unresponsive.
    /// </summary>
    public void Restore(ConnectionType connection)
    {
        if (_unresponsive == 0)
            return;
        lock (_lock)
        {
            _unresponsive &= ~(1 << (int)connection);
            if (_unresponsive == 0 && _isLowered)
                (_options.AsyncTimeout, _isLowered) = (DefaultMilliseconds, false);
        }
    }
}
