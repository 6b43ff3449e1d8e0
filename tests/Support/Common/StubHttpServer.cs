using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace AspireElection.Tests;

/// <summary>A loopback server that records each request and sends the response that the test chooses.</summary>
internal sealed class StubHttpServer : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);

    public StubHttpServer(Func<string, string> respond)
    {
        _listener.Start();
        _ = ServeAsync(respond);
    }

    public string Address => $"http://{_listener.LocalEndpoint}";

    /// <summary>The URL of this server with a host that is not a loopback address.</summary>
    public string NonLoopbackAddress => $"http://0.0.0.0:{((IPEndPoint)_listener.LocalEndpoint).Port}";

    public ConcurrentQueue<string> Requests { get; } = [];

    public static string Http(string status, string body = "") =>
        $"HTTP/1.1 {status}\r\nConnection: close\r\nContent-Length: {body.Length}\r\n\r\n{body}";

    public void Dispose() => _listener.Dispose();

    private async Task ServeAsync(Func<string, string> respond)
    {
        try
        {
            while (true)
            {
                using var client = await _listener.AcceptTcpClientAsync();
                await using var stream = client.GetStream();
                var buffer = new byte[4096];
                var request = Encoding.ASCII.GetString(buffer, 0, await stream.ReadAsync(buffer));
                Requests.Enqueue(request);
                await stream.WriteAsync(Encoding.ASCII.GetBytes(respond(request)));
            }
        }
        catch (Exception exception)
            when (exception is SocketException or ObjectDisposedException or IOException or InvalidOperationException)
        {
            // The test has finished, or the client disconnected during the response.
        }
    }
}
