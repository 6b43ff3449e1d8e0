using System.Collections.Concurrent;
using System.Globalization;
using System.IO.Pipelines;
using System.Net;
using AspireElection.AppHost.Servers;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;

namespace AspireElection.Tests.Servers;

/// <summary>
/// An etcd member that a test controls. It records requests, and forwards those that the test does not handle to the
/// real server. It does not report the server time.
/// </summary>
internal sealed class GrpcProxy : IAsyncDisposable
{
    private readonly HttpMessageInvoker _upstream = new(new SocketsHttpHandler { UseProxy = false });
    private readonly string _target;
    private readonly Func<string, ByteString, Task<IMessage?>>? _handler;
    private readonly WebApplication _app;

    private GrpcProxy(string target, Func<string, ByteString, Task<IMessage?>>? handler)
    {
        (_target, _handler) = (target, handler);
        var port = LoopbackPort.Free();
        Address = $"http://127.0.0.1:{port}";
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(k =>
            k.Listen(IPAddress.Loopback, port, l => l.Protocols = HttpProtocols.Http2));
        _app = builder.Build();
        _app.Run(ServeAsync);
    }

    public string Address { get; }

    /// <summary>The gRPC method, such as <c>Txn</c>, and the first message of each request.</summary>
    public ConcurrentQueue<(string Method, ByteString Message)> Requests { get; } = new();

    /// <param name="target">The address of the real server.</param>
    /// <param name="handler">
    /// Receives the method and the message. Returns a response, returns null to forward the request, or throws an
    /// <see cref="RpcException"/> to reject it.
    /// </param>
    public static async Task<GrpcProxy> StartAsync(
        string target, Func<string, ByteString, Task<IMessage?>>? handler = null)
    {
        var proxy = new GrpcProxy(target, handler);
        await proxy._app.StartAsync();
        return proxy;
    }

    public int Count(string method) => Requests.Count(a => a.Method == method);

    public async ValueTask DisposeAsync()
    {
        using var immediate = new CancellationTokenSource(TimeSpan.Zero);
        await _app.StopAsync(immediate.Token);
        await _app.DisposeAsync();
        _upstream.Dispose();
    }

    private async Task ServeAsync(HttpContext context)
    {
        var method = context.Request.Path.Value!.Split('/')[^1];
        context.Response.ContentType = "application/grpc";
        try
        {
            var frameHeader = new byte[5];
            await context.Request.Body.ReadExactlyAsync(frameHeader, context.RequestAborted);
            var message =
                new byte[BitConverter.ToInt32([frameHeader[4], frameHeader[3], frameHeader[2], frameHeader[1]])];
            await context.Request.Body.ReadExactlyAsync(message, context.RequestAborted);
            Requests.Enqueue((method, ByteString.CopyFrom(message)));
            if (_handler is not null &&
                await _handler(method, ByteString.CopyFrom(message)).WaitAsync(context.RequestAborted) is { } response)
            {
                var size = response.CalculateSize();
                await context.Response.Body.WriteAsync(
                    (byte[])
                    [
                        0, (byte)(size >> 24), (byte)(size >> 16), (byte)(size >> 8), (byte)size,
                        .. response.ToByteArray(),
                    ]);
                context.Response.AppendTrailer("grpc-status", "0");
            }
            else
            {
                await ForwardAsync(context, [.. frameHeader, .. message]);
            }
        }
        catch (RpcException refused)
        {
            context.Response.AppendTrailer(
                "grpc-status", ((int)refused.StatusCode).ToString(CultureInfo.InvariantCulture));
            context.Response.AppendTrailer("grpc-message", refused.Status.Detail);
        }
        catch (Exception exception)
            when (exception is OperationCanceledException or IOException or HttpRequestException)
        {
            context.Abort(); // The client or the server disconnected, or the test has finished.
        }
    }

    /// <summary>
    /// Forwards a gRPC request to the real etcd server. No read of the request body may outlive the request, because
    /// Kestrel reuses the stream for a later one.
    /// </summary>
    private async Task ForwardAsync(HttpContext context, byte[] prefix)
    {
        var rest = new Pipe();
        using var completed = new CancellationTokenSource();
        var reading = ReadAsync();
        try
        {
            await SendUpstreamAsync(context, new ForwardedContent(prefix, rest.Reader.AsStream()));
        }
        finally
        {
            await completed.CancelAsync();
            await reading;
        }

        async Task ReadAsync()
        {
            await context.Request.Body.CopyToAsync(rest.Writer, completed.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await rest.Writer.CompleteAsync();
        }
    }

    private async Task SendUpstreamAsync(HttpContext context, ForwardedContent content)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, new Uri(_target + context.Request.Path))
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = content,
        };
        foreach (var name in (string[])["hasleader", "token", "te", "grpc-accept-encoding"])
        {
            if (context.Request.Headers.TryGetValue(name, out var value))
                request.Headers.TryAddWithoutValidation(name, (string?)value);
        }

        using var response = await _upstream.SendAsync(request, context.RequestAborted);
        Copy(response.Headers.Where(h => h.Key.StartsWith("grpc-", StringComparison.Ordinal)), (n, v) =>
            context.Response.Headers[n] = v);
        await context.Response.StartAsync(context.RequestAborted);
        var stream = await response.Content.ReadAsStreamAsync(context.RequestAborted);
        var buffer = new byte[64 * 1024];
        while (await stream.ReadAsync(buffer, context.RequestAborted) is > 0 and var count)
        {
            await context.Response.Body.WriteAsync(buffer.AsMemory(0, count), context.RequestAborted);
            await context.Response.Body.FlushAsync(context.RequestAborted);
        }

        Copy(response.TrailingHeaders, (n, v) => context.Response.AppendTrailer(n, v));
    }

    private static void Copy(IEnumerable<KeyValuePair<string, IEnumerable<string>>> headers, Action<string, string> to)
    {
        foreach (var (name, values) in headers)
            to(name, string.Join(',', values));
    }

    /// <summary>
    /// The body of a forwarded request: the bytes that the proxy already read, followed by whatever else the client
    /// sends.
    /// </summary>
    private sealed class ForwardedContent : HttpContent
    {
        private readonly byte[] _prefix;
        private readonly Stream _rest;

        public ForwardedContent(byte[] prefix, Stream rest)
        {
            (_prefix, _rest) = (prefix, rest);
            Headers.ContentType = new("application/grpc");
        }

        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
        {
            await stream.WriteAsync(_prefix);
            await stream.FlushAsync();
            await _rest.CopyToAsync(stream);
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
