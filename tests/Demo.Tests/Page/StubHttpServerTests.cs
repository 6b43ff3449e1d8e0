using System.Net.Sockets;

namespace AspireElection.Tests.Page;

/// <summary>The page abandons slow and oversized responses, and its tests need the stub to survive that.</summary>
public sealed class StubHttpServerTests : IDisposable
{
    /// <summary>More than the sockets buffer, so that the server is still writing when the client leaves.</summary>
    private const int OversizedLength = 32 << 20;

    private readonly CancellationTokenSource _timeout = new(TimeSpan.FromSeconds(30));
    private readonly TcpClient _first = new();
    private readonly StubHttpServer _server = new(request => StubHttpServer.Http(
        "200 OK", request.StartsWith("GET /big", StringComparison.Ordinal) ? new(' ', OversizedLength) : "small"));

    [Fact]
    public async Task A_client_is_served_after_another_has_disconnected_during_an_oversized_response()
    {
        await ConnectFirstAsync();
        await _first.GetStream().WriteAsync("GET /big HTTP/1.1\r\n\r\n"u8.ToArray(), _timeout.Token);
        await _first.GetStream().ReadExactlyAsync(new byte[1], _timeout.Token);
        _first.Client.Close(timeout: 0);

        Assert.Equal("small", await GetAsync());
    }

    [Fact]
    public async Task A_client_is_served_while_another_sends_nothing()
    {
        await ConnectFirstAsync();

        Assert.Equal("small", await GetAsync());
    }

    public void Dispose()
    {
        _first.Dispose();
        _server.Dispose();
        _timeout.Dispose();
    }

    private ValueTask ConnectFirstAsync() =>
        _first.ConnectAsync("127.0.0.1", new Uri(_server.Address).Port, _timeout.Token);

    private async Task<string> GetAsync()
    {
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        return await client.GetStringAsync(new Uri(_server.Address), _timeout.Token);
    }
}
