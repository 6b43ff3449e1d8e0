using System.Net;
using System.Net.Security;
using System.Net.Sockets;

namespace AspireElection.Stores.Etcd;

/// <summary>
/// Opens TLS connections for an HTTP handler. The handler's built-in TLS is not used, because its certificates cannot
/// be replaced after the first request.
/// </summary>
internal static class EtcdTls
{
    public static async ValueTask<Stream> ConnectAsync(
        SocketsHttpConnectionContext context, EtcdCertificates certificates, CancellationToken cancellationToken)
    {
        var options = certificates.Load();
        options.TargetHost = context.DnsEndPoint.Host;
        // gRPC requires HTTP/2. The server's time is read over HTTP/1.1, on a separate connection.
        if (context.InitialRequestMessage.Version == HttpVersion.Version20)
            options.ApplicationProtocols = [SslApplicationProtocol.Http2];

        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        SslStream? stream = null;
        try
        {
            await socket.ConnectAsync(context.DnsEndPoint, cancellationToken);
            stream = new SslStream(new NetworkStream(socket, ownsSocket: true));
            await stream.AuthenticateAsClientAsync(options, cancellationToken);
            return stream;
        }
        catch
        {
            stream?.Dispose();
            socket.Dispose();
            throw;
        }
    }
}
