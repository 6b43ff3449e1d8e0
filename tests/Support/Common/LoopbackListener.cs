using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace AspireElection.Tests;

/// <summary>
/// A stub in place of the server that a client expects. It runs one handler for each connection and then closes it.
/// </summary>
public sealed class LoopbackListener : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly Func<NetworkStream, Task> _serve;
    private readonly Task _accepting;

    // Keeps connections reachable. One whose handler never completes would otherwise be garbage-collected and reset.
    private readonly ConcurrentDictionary<Task, TcpClient> _served = new();

    /// <param name="serve">Handles a connection once the client has sent data.</param>
    public LoopbackListener(Func<NetworkStream, Task> serve)
    {
        _serve = serve;
        _listener.Start();
        _accepting = AcceptAsync();
    }

    /// <summary>Creates a listener that only performs a TLS handshake.</summary>
    public LoopbackListener(X509Certificate2 certificate)
        : this(async stream =>
        {
            await using var secure = new SslStream(stream);
            await secure.AuthenticateAsServerAsync(certificate);
        })
    {
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    /// <summary>Creates a self-signed certificate that no client trusts.</summary>
    public static X509Certificate2 Certificate()
    {
        using var key = RSA.Create(2048);
        var request = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        return request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
    }

    public async ValueTask DisposeAsync()
    {
        _listener.Stop();
        await _accepting;
        foreach (var client in _served.Values)
            client.Dispose();
    }

    private async Task AcceptAsync()
    {
        while (true)
        {
            try
            {
                var client = await _listener.AcceptTcpClientAsync();
                _served[ServeAsync(client)] = client;
            }
            catch (SocketException aborted)
                when (aborted.SocketErrorCode is SocketError.ConnectionAborted or SocketError.ConnectionReset)
            {
                // The client left before it was accepted.
            }
            catch (Exception exception) when (exception is SocketException or InvalidOperationException)
            {
                return; // The test has finished.
            }
        }
    }

    private async Task ServeAsync(TcpClient client)
    {
        try
        {
            using (client)
            {
                await client.Client.ReceiveAsync(Memory<byte>.Empty);
                await _serve(client.GetStream());
            }
        }
        catch (Exception exception) when (exception is IOException or SocketException or AuthenticationException)
        {
            // The client disconnected or does not use TLS.
        }
    }
}
