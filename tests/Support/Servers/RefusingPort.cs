using System.Net;
using System.Net.Sockets;

namespace AspireElection.Tests;

/// <summary>
/// A loopback port that refuses connections. It is bound without listening, so that no concurrent test can start a
/// server on it.
/// </summary>
internal sealed class RefusingPort : IDisposable
{
    private readonly Socket _socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);

    public RefusingPort() => _socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));

    public int Port => ((IPEndPoint)_socket.LocalEndPoint!).Port;

    public void Dispose() => _socket.Dispose();
}
