using Grpc.Net.Client;

namespace AspireElection.Stores.Etcd;

/// <summary>A connection to one etcd member over HTTP/2.</summary>
internal sealed class EtcdChannel : EtcdConnection
{
    private readonly HttpClient _http;
    private readonly GrpcChannel _channel;

    public EtcdChannel(EtcdOptions options, int member, EtcdCertificates certificates)
        : this(member, CreateHttpClient(options.Endpoints[member], certificates))
    {
    }

    private EtcdChannel(int member, HttpClient http)
        // A queue with thousands of candidates, or a long log, exceeds gRPC's default message size limit.
        : this(
            member,
            http,
            GrpcChannel.ForAddress(
                http.BaseAddress!, new GrpcChannelOptions { HttpClient = http, MaxReceiveMessageSize = null }))
    {
    }

    private EtcdChannel(int member, HttpClient http, GrpcChannel channel)
        : base(member, channel.CreateCallInvoker()) => (_http, _channel) = (http, channel);

    /// <summary>Reads the etcd member's time from the Date header of a plain HTTP response.</summary>
    public override async Task<DateTimeOffset?> GetTimeAsync(TimeSpan timeout, TimeProvider clock)
    {
        using var timeoutSource = new CancellationTokenSource(timeout, clock);
        try
        {
            using var response = await _http.GetAsync(new Uri("/version", UriKind.Relative), timeoutSource.Token);
            return response.Headers.Date;
        }
        catch (Exception exception)
            when (exception is HttpRequestException or OperationCanceledException or ObjectDisposedException)
        {
            // The concurrent gRPC request reports the error, if there is one.
            return null;
        }
    }

    public override void Dispose()
    {
        _channel.Dispose();
        _http.Dispose();
    }

    private static HttpClient CreateHttpClient(Uri member, EtcdCertificates certificates)
    {
        var handler = new SocketsHttpHandler
        {
            // A proxy from the environment is meant for web traffic, and it would also delay watch events.
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            // The election creates its own spans. Propagating the trace context would turn each keep-alive of a waiting
            // candidate into a trace.
            ActivityHeadersPropagator = null,
            ConnectTimeout = RequestTimeout.Max,
        };
        if (member.Scheme == Uri.UriSchemeHttps)
            handler.ConnectCallback = (context, token) => EtcdTls.ConnectAsync(context, certificates, token);
        return new HttpClient(handler) { BaseAddress = member, Timeout = Timeout.InfiniteTimeSpan };
    }
}
