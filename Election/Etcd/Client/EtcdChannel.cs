using Grpc.Net.Client;

namespace AspireElection.Stores.Etcd;

/// <summary>A connection over HTTP/2.</summary>
internal sealed class EtcdChannel : EtcdConnection
{
    private readonly HttpClient _http;
    private readonly GrpcChannel _channel;

    public EtcdChannel(EtcdOptions options, int member, EtcdCertificates certificates)
        : this(member, Client(options.Endpoints[member], certificates))
    {
    }

    private EtcdChannel(int member, HttpClient http)
        // A line of thousands, or a long log, is more than gRPC takes by default.
        : this(member, http, GrpcChannel.ForAddress(http.BaseAddress!, new GrpcChannelOptions { HttpClient = http, MaxReceiveMessageSize = null }))
    {
    }

    private EtcdChannel(int member, HttpClient http, GrpcChannel channel)
        : base(member, channel.CreateCallInvoker()) => (_http, _channel) = (http, channel);

    /// <summary>By plain HTTP.</summary>
    public override async Task<DateTimeOffset?> TimeAsync(TimeSpan bound, TimeProvider clock)
    {
        using var limit = new CancellationTokenSource(bound, clock);
        try
        {
            using var answer = await _http.GetAsync(new Uri("/version", UriKind.Relative), limit.Token);
            return answer.Headers.Date;
        }
        catch (Exception exception) when (exception is HttpRequestException or OperationCanceledException or ObjectDisposedException)
        {
            // The request beside this one says what is wrong, where something is.
            return null;
        }
    }

    public override void Dispose()
    {
        _channel.Dispose();
        _http.Dispose();
    }

    private static HttpClient Client(Uri member, EtcdCertificates certificates)
    {
        var handler = new SocketsHttpHandler
        {
            // A proxy of the environment is for the web; it would also hold back the events of a watch.
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            // The election has spans of its own; each keep-alive of a waiter would be a trace.
            ActivityHeadersPropagator = null,
            ConnectTimeout = RequestBound.Longest,
        };
        if (member.Scheme == Uri.UriSchemeHttps)
            handler.ConnectCallback = (context, token) => EtcdTls.ConnectAsync(context, certificates, token);
        return new HttpClient(handler) { BaseAddress = member, Timeout = Timeout.InfiniteTimeSpan };
    }
}
