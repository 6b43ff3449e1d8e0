using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>
/// Is notified when the connection is lost or restored. The methods run on the client's threads and must not block.
/// </summary>
internal interface IConnectionListener
{
    void OnConnectionLost();

    void OnConnectionRestored();
}

/// <summary>
/// Forwards the connection events of one client to thousands of listeners. The listeners are enumerated for each event,
/// because the store already tracks them and a second list would waste memory.
/// </summary>
internal sealed class ConnectionWatch : IDisposable
{
    private readonly IConnectionMultiplexer _connection;
    private readonly Func<IEnumerable<IConnectionListener>> _listeners;

    public ConnectionWatch(IConnectionMultiplexer connection, Func<IEnumerable<IConnectionListener>> listeners)
    {
        _connection = connection;
        _listeners = listeners;
        _connection.ConnectionFailed += OnFailed;
        _connection.ConnectionRestored += OnRestored;
    }

    public void Dispose()
    {
        _connection.ConnectionFailed -= OnFailed;
        _connection.ConnectionRestored -= OnRestored;
    }

    private void OnFailed(object? sender, ConnectionFailedEventArgs args)
    {
        foreach (var listener in _listeners())
            listener.OnConnectionLost();
    }

    private void OnRestored(object? sender, ConnectionFailedEventArgs args)
    {
        foreach (var listener in _listeners())
            listener.OnConnectionRestored();
    }
}
