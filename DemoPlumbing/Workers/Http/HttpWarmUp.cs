using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;

namespace AspireElection.Workers.Http;

/// <summary>
/// Warms up the HTTP endpoints by calling them before the worker prints its address. JIT compilation makes the first
/// request take 120 to 240 ms, but a response from memory must take at most 100 ms.
/// </summary>
internal sealed class HttpWarmUp(IServer server)
{
    /// <summary>The HTTP warm-up only speeds up the first response, so it must not delay startup for long.</summary>
    private static readonly TimeSpan WarmUpTimeout = TimeSpan.FromSeconds(1);

    // Raw requests avoid HttpClient, which would need JIT compilation as well.
    private static readonly byte[] s_requests =
    [
        .. "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n"u8,
        .. "GET /election HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"u8,
    ];

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(WarmUpTimeout);
        try
        {
            var bound = BindingAddress.Parse(server.Features.Get<IServerAddressesFeature>()!.Addresses.First());
            if (bound.Scheme != Uri.UriSchemeHttp || bound.IsUnixPipe)
                return;
            using var client = new TcpClient();
            await client.ConnectAsync(GetConnectHost(bound), bound.Port, timeout.Token);
            var stream = client.GetStream();
            await stream.WriteAsync(s_requests, timeout.Token);
            await stream.CopyToAsync(Stream.Null, timeout.Token);
        }
        catch (Exception)
        {
            // The warm-up is best effort. A real fault will surface on the next request.
        }
    }

    private static string GetConnectHost(BindingAddress bound) => bound.Host switch
    {
        "*" or "+" or "0.0.0.0" => $"{IPAddress.Loopback}",
        "[::]" => $"{IPAddress.IPv6Loopback}",
        var host => host.Trim('[', ']'),
    };
}
