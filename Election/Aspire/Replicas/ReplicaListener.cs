using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using AspireElection.Hosting;

namespace AspireElection.Resources;

/// <summary>Accepts and authenticates the connections of one project's replicas on a loopback port.</summary>
internal sealed class ReplicaListener(string token, TimeProvider clock) : IDisposable
{
    public const int MaxConnections = 256;

    private static readonly TimeSpan AcceptRetryDelay = TimeSpan.FromMilliseconds(100);

    private readonly ConcurrentDictionary<string, ReplicaConnection> _connections = new();

    /// <summary>The port is bound on first use, so that an application that is only built does not listen.</summary>
    private readonly Lazy<TcpListener> _listener = new(() =>
    {
        var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return listener;
    });

    public EndPoint Endpoint => _listener.Value.LocalEndpoint;

    /// <summary>Returns the connection of a replica, or null if it is not connected.</summary>
    public ReplicaConnection? Find(string replica) => _connections.GetValueOrDefault(replica);

    /// <summary>Accepts connections until it is canceled, and then waits for them to close.</summary>
    /// <param name="serve">Uses a connection, which is closed when the returned task completes.</param>
    /// <param name="stopping">Stops the listener.</param>
    public async Task RunAsync(Func<ReplicaConnection, CancellationToken, Task> serve, CancellationToken stopping)
    {
        var serving = new List<Task>();
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                var socket = await _listener.Value.AcceptSocketAsync(stopping);
                serving.RemoveAll(t => t.IsCompleted);
                if (serving.Count < MaxConnections)
                    serving.Add(ServeAsync(socket, serve, stopping));
                else
                    socket.Dispose();
            }
            catch (Exception e) when (e is SocketException or OperationCanceledException)
            {
                // The listener is stopping, a client has reset its connection, or the process is out of handles.
                await Task.WhenAny(Task.Delay(AcceptRetryDelay, clock, stopping));
            }
        }

        await Task.WhenAll(serving);
    }

    public void Dispose()
    {
        if (_listener.IsValueCreated)
            _listener.Value.Dispose();
    }

    private async Task ServeAsync(
        Socket socket, Func<ReplicaConnection, CancellationToken, Task> serve, CancellationToken stopping)
    {
        try
        {
            using var connection = await AuthenticateAsync(socket, stopping);
            // A child process inherits the variables of its replica, and must not displace it.
            if (!_connections.TryAdd(connection.Replica, connection))
                return;
            try
            {
                await serve(connection, stopping);
            }
            finally
            {
                _connections.TryRemove(connection.Replica, out _);
            }
        }
        catch (Exception e) when (e is IOException or SocketException or OperationCanceledException)
        {
            // A replica logs why it cannot connect, and retries.
        }
        finally
        {
            socket.Dispose();
        }
    }

    private async Task<ReplicaConnection> AuthenticateAsync(Socket socket, CancellationToken stopping)
    {
        using var timeout = new CancellationTokenSource(AppHostProtocol.HandshakeTimeout, clock);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, stopping);
        var (peer, messages) = (socket.RemoteEndPoint!, new MessageSocket(socket));
        var replica = await AppHostProtocol.AuthenticateReplicaAsync(messages, token, linked.Token);
        return new ReplicaConnection(replica, peer, messages, clock);
    }
}
