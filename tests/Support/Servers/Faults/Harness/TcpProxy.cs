using System.Net;
using System.Net.Sockets;

namespace AspireElection.Tests.Faults.Harness;

/// <summary>
/// A fault-injecting proxy between one node and its server. It forwards data until a test makes it hold or drop data,
/// reset connections or refuse new ones.
/// </summary>
internal class TcpProxy : IAsyncDisposable
{
    private readonly HashSet<ProxiedConnection> _connections = [];
    private readonly Lock _healing = new();
    private readonly CancellationTokenSource _stopping = new();
    private volatile int _target;
    private TcpListener _listener;
    private Task _accepting;

    public TcpProxy(int target)
    {
        _target = target;
        _listener = new TcpListener(IPAddress.Loopback, 0);
        _listener.Start();
        Port = ((IPEndPoint)_listener.LocalEndpoint).Port;
        _accepting = AcceptAsync(_listener);
    }

    public int Port { get; }

    /// <summary>The faults applied to traffic from the node to the server.</summary>
    public Direction ToServer { get; } = new();

    /// <summary>The faults applied to traffic from the server to the node.</summary>
    public Direction ToNode { get; } = new();

    /// <summary>
    /// Stops delivery in both directions without closing any connection. Data sent in the meantime arrives after
    /// <see cref="Heal"/>, as when a network recovers from packet loss.
    /// </summary>
    public void BlackHole()
    {
        ToServer.Hold();
        ToNode.Hold();
    }

    /// <summary>Refuses new connections and resets the open ones.</summary>
    public void Refuse()
    {
        _listener.Stop();
        Cut();
    }

    /// <summary>
    /// Removes all faults. Connections that have lost data are reset first, because their streams would be corrupt.
    /// </summary>
    public void Heal()
    {
        // A node reconnects as soon as it is reset. Without the lock, its new connection could lose a reply and stay
        // open, and the client would match every later reply to the wrong request.
        lock (_healing)
        {
            foreach (var connection in All().Where(c => c.LostBytes))
                connection.Reset();
            ToServer.Restore();
            ToNode.Restore();
        }

        if (_listener.Server.IsBound)
            return;
        _listener = new TcpListener(IPAddress.Loopback, Port);
        _listener.Start();
        _accepting = AcceptAsync(_listener);
    }

    /// <summary>Directs new connections to another server, as after a failover, and resets the open ones.</summary>
    public void MoveTo(int target)
    {
        _target = target;
        Cut();
    }

    /// <summary>Directs new connections to another server, as after a planned switchover.</summary>
    public void RedirectNewConnections(int target) => _target = target;

    /// <summary>Resets every connection. New connections are still accepted.</summary>
    public void Cut()
    {
        foreach (var connection in All())
            connection.Reset();
    }

    /// <summary>
    /// Closes the server side of every connection. The node does not notice and receives nothing more.
    /// </summary>
    public void LeaveNodeHalfOpen()
    {
        foreach (var connection in All())
            connection.CloseServerSide();
    }

    /// <summary>
    /// Closes the node side of every connection. The server does not notice and receives nothing more.
    /// </summary>
    public void LeaveServerHalfOpen()
    {
        foreach (var connection in All())
            connection.CloseNodeSide();
    }

    public virtual async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        _listener.Stop();
        Cut();
        await _accepting;
        _stopping.Dispose();
    }

    private ProxiedConnection[] All()
    {
        lock (_connections)
            return [.. _connections];
    }

    private async Task AcceptAsync(TcpListener listener)
    {
        while (true)
        {
            try
            {
                _ = ServeAsync(await listener.AcceptSocketAsync(_stopping.Token));
            }
            catch (SocketException aborted)
                when (aborted.SocketErrorCode is SocketError.ConnectionAborted or SocketError.ConnectionReset)
            {
                // The node left before it was accepted.
            }
            catch (Exception exception)
                when (exception is SocketException or OperationCanceledException or InvalidOperationException)
            {
                return; // The proxy is refusing connections or shutting down.
            }
        }
    }

    private async Task ServeAsync(Socket node)
    {
        using var connection = new ProxiedConnection(node, ToServer, ToNode, _healing);
        lock (_connections)
            _connections.Add(connection);
        try
        {
            await connection.ServeAsync(_target, _stopping.Token);
        }
        finally
        {
            lock (_connections)
                _connections.Remove(connection);
        }
    }
}
