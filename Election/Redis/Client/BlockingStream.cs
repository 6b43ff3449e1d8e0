using System.Net;
using System.Net.Sockets;

namespace AspireElection.Stores.Redis;

/// <summary>A socket's stream that needs no thread pool, which even the client's synchronous calls do.</summary>
internal sealed class BlockingStream(Socket connected) : NetworkStream(connected, ownsSocket: true)
{
    /// <summary>How long a read waits for data.</summary>
    public TimeSpan ReadLimit { get; set; }

    /// <summary>Whether a read reports a failed connection as the end of the stream instead of throwing.</summary>
    public bool EndsOnError { get; set; }

    /// <summary>Connects to a server. The timeout applies to each address, read and write.</summary>
    public static BlockingStream Connect(EndPoint server, TimeSpan timeout) =>
        new(ConnectSocket(server, timeout)) { ReadLimit = timeout };

    // In a derived class, the overload for spans calls this one.
    public override int Read(byte[] buffer, int offset, int count)
    {
        // On a socket that has ever been non-blocking, a read that has to wait can depend on the thread pool, and a
        // poll does not.
        if (!Socket.Poll(ReadLimit, SelectMode.SelectRead))
            throw new TimeoutException("The server did not respond in time.");

        if (EndsOnError)
            return Socket.Receive(buffer, offset, count, SocketFlags.None, out _);

        return base.Read(buffer, offset, count);
    }

    private static Socket ConnectSocket(EndPoint server, TimeSpan timeout)
    {
        if (server is not DnsEndPoint name)
            return ConnectToAddress(server, timeout);

        var failure = new SocketException((int)SocketError.HostNotFound);
        foreach (var address in Dns.GetHostAddresses(name.Host, name.AddressFamily))
        {
            try
            {
                return ConnectToAddress(new IPEndPoint(address, name.Port), timeout);
            }
            catch (SocketException exception)
            {
                failure = exception;
            }
        }

        throw failure;
    }

    private static Socket ConnectToAddress(EndPoint address, TimeSpan timeout)
    {
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            // A blocking connect has no timeout.
            socket.Blocking = false;
            BeginConnect(socket, address);
            WaitUntilConnected(socket, timeout);
            socket.Blocking = true;
            socket.SendTimeout = (int)Math.Ceiling(timeout.TotalMilliseconds);
            if (address is IPEndPoint)
                socket.NoDelay = true;
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static void BeginConnect(Socket socket, EndPoint address)
    {
        try
        {
            socket.Connect(address);
        }
        catch (SocketException exception) when (exception.SocketErrorCode == SocketError.WouldBlock)
        {
            // The connection attempt is in progress.
        }
    }

    private static void WaitUntilConnected(Socket socket, TimeSpan timeout)
    {
        List<Socket> writable = [socket];
        List<Socket> failed = [socket];
        Socket.Select(null, writable, failed, timeout);
        var error = (int)socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error)!;
        if (error != 0)
            throw new SocketException(error);
        if (writable.Count == 0)
            throw new SocketException((int)SocketError.TimedOut);
    }
}
