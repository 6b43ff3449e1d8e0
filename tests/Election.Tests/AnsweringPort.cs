using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace AspireElection;

/// <summary>A loopback server that records each request and sends the response that the test chooses.</summary>
internal sealed class AnsweringPort : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);

    public AnsweringPort(Func<string, string> answer)
    {
        _listener.Start();
        _ = AnswerAsync(answer);
    }

    public string Address => $"http://{_listener.LocalEndpoint}";

    /// <summary>The URL of this server with a host that is not a loopback address.</summary>
    public string ForeignAddress => $"http://0.0.0.0:{((IPEndPoint)_listener.LocalEndpoint).Port}";

    public ConcurrentQueue<string> Heard { get; } = [];

    public static string Http(string status, string body = "") =>
        $"HTTP/1.1 {status}\r\nConnection: close\r\nContent-Length: {body.Length}\r\n\r\n{body}";

    public void Dispose() => _listener.Dispose();

    private async Task AnswerAsync(Func<string, string> answer)
    {
        try
        {
            while (true)
            {
                using var client = await _listener.AcceptTcpClientAsync();
                await using var stream = client.GetStream();
                var buffer = new byte[4096];
                var heard = Encoding.ASCII.GetString(buffer, 0, await stream.ReadAsync(buffer));
                Heard.Enqueue(heard);
                await stream.WriteAsync(Encoding.ASCII.GetBytes(answer(heard)));
            }
        }
        catch (Exception exception) when (exception is SocketException or ObjectDisposedException or IOException or InvalidOperationException)
        {
            // The test has finished, or the client disconnected during the response.
        }
    }
}
