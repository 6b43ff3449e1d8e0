using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace AspireElection;

/// <summary>A port of this machine that answers each request with the text that a test wants, and remembers what it heard.</summary>
internal sealed class AnsweringPort : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);

    public AnsweringPort(Func<string, string> answer)
    {
        _listener.Start();
        _ = AnswerAsync(answer);
    }

    public string Address => $"http://{_listener.LocalEndpoint}";

    /// <summary>This very port, by an address that is not the loopback's.</summary>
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
            // The test is over, or who asked went away in the middle of the answer.
        }
    }
}
