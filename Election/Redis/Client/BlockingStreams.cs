using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>Opens connections that need no thread pool, which even the client's synchronous calls do.</summary>
internal static class BlockingStreams
{
    /// <summary>Connects to a server. The timeout applies to each address, read and write.</summary>
    public static Stream Connect(EndPoint server, ConfigurationOptions options, TimeSpan timeout)
    {
        // A direct connection would send the password past the tunnel.
        if (options.Tunnel is not null)
            throw new NotSupportedException("The client uses a tunnel.");

        var plain = new PollingStream(ConnectSocket(server, timeout), timeout);
        try
        {
            return Secure(plain, server, options);
        }
        catch
        {
            plain.Dispose();
            throw;
        }
    }

    /// <summary>Performs the TLS handshake as the client does, if its options enable TLS.</summary>
    public static Stream Secure(Stream plain, EndPoint server, ConfigurationOptions options)
    {
        if (!options.Ssl)
            return plain;

        var host = string.IsNullOrWhiteSpace(options.SslHost) ? HostOf(server) : options.SslHost;
        var (validation, selection) = options.CertificateCallbacks();
        var secure = new SslStream(plain, leaveInnerStreamOpen: false, validation, selection);
        var protocols = options.SslProtocols.GetValueOrDefault();
        if (options.SslClientAuthenticationOptions?.Invoke(host) is { } custom)
            secure.AuthenticateAsClient(custom);
        else
            secure.AuthenticateAsClient(host, clientCertificates: null, protocols, options.CheckCertificateRevocation);
        return secure;
    }

    private static string HostOf(EndPoint server) => server switch
    {
        DnsEndPoint name => name.Host,
        IPEndPoint address => address.Address.ToString(),
        _ => "",
    };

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

    /// <summary>
    /// Polls before each read. On a socket that has ever been non-blocking, a read that has to wait can depend on the
    /// thread pool, and a poll does not.
    /// </summary>
    private sealed class PollingStream(Socket socket, TimeSpan timeout) : NetworkStream(socket, ownsSocket: true)
    {
        // In a derived class, the overload for spans calls this one.
        public override int Read(byte[] buffer, int offset, int count)
        {
            if (!Socket.Poll(timeout, SelectMode.SelectRead))
                throw new SocketException((int)SocketError.TimedOut);

            return base.Read(buffer, offset, count);
        }
    }
}
