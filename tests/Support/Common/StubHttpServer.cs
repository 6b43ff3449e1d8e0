using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Text;

namespace AspireElection.Tests;

/// <summary>A loopback server that records each request and sends the response that the test chooses.</summary>
internal sealed class StubHttpServer : IDisposable
{
    private readonly LoopbackListener _listener;

    public StubHttpServer(Func<string, string> respond) => _listener = new(stream => ServeAsync(stream, respond));

    public string Address => $"http://127.0.0.1:{_listener.Port}";

    /// <summary>The URL of this server with a host that is not a loopback address.</summary>
    public string NonLoopbackAddress => $"http://0.0.0.0:{_listener.Port}";

    public ConcurrentQueue<string> Requests { get; } = [];

    public static string Http(string status, string body = "") =>
        $"HTTP/1.1 {status}\r\nConnection: close\r\nContent-Length: {body.Length}\r\n\r\n{body}";

    /// <summary>Closes the port immediately, and the remaining connections in the background.</summary>
    public void Dispose() => _ = _listener.DisposeAsync().AsTask();

    private async Task ServeAsync(NetworkStream stream, Func<string, string> respond)
    {
        var buffer = new byte[4096];
        var request = Encoding.ASCII.GetString(buffer, 0, await stream.ReadAsync(buffer));
        Requests.Enqueue(request);
        await stream.WriteAsync(Encoding.ASCII.GetBytes(respond(request)));
    }
}
