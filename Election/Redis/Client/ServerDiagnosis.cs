using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Security.Authentication;
using System.Text;
using AspireElection.Timing;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>
/// Connects to a server directly to find out why the client cannot, because the client often reports only that it has
/// no connection.
/// </summary>
internal sealed class ServerDiagnosis
{
    /// <summary>
    /// All stores of a Redis client share one diagnosis, so that failing elections do not flood the server.
    /// </summary>
    private static readonly ConditionalWeakTable<IConnectionMultiplexer, ServerDiagnosis> Shared = [];

    private static readonly TimeSpan StepTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    /// <summary>Each diagnosis adds a refused login to those of the client's own reconnects.</summary>
    private static readonly TimeSpan IntervalAfterDenial = TimeSpan.FromMinutes(1);

    private readonly IConnectionMultiplexer _connection;
    private readonly TimeProvider _clock;
    private volatile string? _latest;
    private long _nextAt = long.MinValue;

    private ServerDiagnosis(IConnectionMultiplexer connection, TimeProvider clock) =>
        (_connection, _clock) = (connection, clock);

    public static ServerDiagnosis For(IConnectionMultiplexer connection, TimeProvider clock) =>
        Shared.GetValue(connection, c => new ServerDiagnosis(c, clock));

    /// <summary>
    /// Describes why the client cannot connect, and the fix; null if the server is unreachable or shows no problem.
    /// </summary>
    /// <param name="server">The server to connect to.</param>
    /// <param name="options">The client's options.</param>
    /// <param name="service">The service name if the server is a Sentinel; otherwise null.</param>
    /// <param name="clock">The clock for the timeout of each connection attempt.</param>
    public static async Task<string?> RunAsync(
        EndPoint server, ConfigurationOptions options, string? service, TimeProvider clock)
    {
        try
        {
            // The empty line after PING makes a web server respond, which reveals a wrong address.
            var response = await SendAsync(server, "PING\r\n\r\n"u8.ToArray(), clock);
            if (options.Ssl)
                return IsTls(response) ? await HandshakeAsync(server, options, clock) : Explain(response, options);
            if (response is ['+', ..])
                return await CheckSentinelAsync(server, options, service, clock);
            // A Sentinel can have other credentials than the primary.
            if (response is ['-', ..] && service is not null)
                return null;
            if (response is ['-', ..] && options.Password is { Length: > 0 })
                response = await SendAsync(server, Resp.Handshake(options), clock);
            return Explain(response, options);
        }
        catch (SocketException exception) when (exception.SocketErrorCode is SocketError.HostNotFound)
        {
            return $"has a host name that does not resolve ({exception.Message}); correct the connection string";
        }
        catch (Exception exception) when (exception is SocketException or ArgumentException)
        {
            return null;
        }
    }

    /// <summary>
    /// Returns the latest diagnosis of the connection problem, and starts a new one in the background if due.
    /// </summary>
    public string? Latest()
    {
        var next = Interlocked.Read(ref _nextAt);
        var now = _clock.GetTimestamp();
        if (now >= next && Interlocked.CompareExchange(ref _nextAt, _clock.After(Interval), next) == next)
            _ = UpdateAsync();
        return _latest;
    }

    private async Task UpdateAsync()
    {
        // With Sentinel, the options hold the addresses of the Sentinels and the client holds those of the servers.
        if (_connection.GetEndPoints(true) is [var server, ..])
            _latest = await RunAsync(server, _connection.CopyOptions(), null, _clock);
        if (_latest is { } problem && ErrorResponses.IsDenial(problem))
            Interlocked.Exchange(ref _nextAt, _clock.After(IntervalAfterDenial));
    }

    /// <summary>Detects a service name that is wrong, or missing although the server is a Sentinel.</summary>
    private static async Task<string?> CheckSentinelAsync(
        EndPoint server, ConfigurationOptions options, string? service, TimeProvider clock)
    {
        if (service is not null)
            return Explain(await SendAsync(server, Resp.Command("SENTINEL", "MASTER", service), clock), options);
        var response = await SendAsync(server, Resp.Command("SENTINEL", "MASTERS"), clock);
        return response is ['*', ..] ? RedisErrors.IsSentinel : null;
    }

    /// <summary>Sends a request without TLS. Returns null on a timeout, and "" if the server disconnects.</summary>
    private static async Task<string?> SendAsync(EndPoint server, byte[] request, TimeProvider clock)
    {
        using var limit = new CancellationTokenSource(StepTimeout, clock);
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        // Socket.Connected is also false after a reset, so it cannot distinguish a failed connect from a disconnect.
        var connected = false;
        try
        {
            await socket.ConnectAsync(server, limit.Token);
            connected = true;
            await socket.SendAsync(request, limit.Token);
            var buffer = new byte[256];
            return Encoding.ASCII.GetString(buffer, 0, await socket.ReceiveAsync(buffer, limit.Token));
        }
        catch (OperationCanceledException)
        {
            return connected ? null : throw new SocketException((int)SocketError.TimedOut);
        }
        catch (SocketException) when (connected)
        {
            return string.Empty;
        }
    }

    /// <summary>Tries a TLS handshake and describes its failure, or returns null if it succeeds.</summary>
    private static async Task<string?> HandshakeAsync(EndPoint server, ConfigurationOptions options, TimeProvider clock)
    {
        using var limit = new CancellationTokenSource(StepTimeout, clock);
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(server, limit.Token);
            await using var secure = new SslStream(new NetworkStream(socket));
            var host = options.SslHost ?? (server as DnsEndPoint)?.Host ?? (server as IPEndPoint)?.Address.ToString();
            var tls = new SslClientAuthenticationOptions { TargetHost = host ?? "" };
            await secure.AuthenticateAsClientAsync(tls, limit.Token);
            return null;
        }
        catch (AuthenticationException exception)
        {
            return RedisErrors.TlsFailed(exception, options);
        }
        catch (Exception exception) when (exception is IOException or OperationCanceledException)
        {
            return "aborted the TLS handshake; check its log";
        }
    }

    private static bool IsTls(string? response) => response is "" or ['\x15', ..];

    private static string? Explain(string? response, ConfigurationOptions options) => response switch
    {
        null => "accepts connections but does not respond; check whether it is stopped, or is not a Redis server",
        ['+' or '-', ..] when options.Ssl => "does not use TLS; remove ssl=true from the connection string",
        ['-', ..] => RedisErrors.DescribeErrorResponse(response[1..].Split('\r')[0], options),
        ['+' or '*', ..] => null,
        _ when IsTls(response) =>
            "closes connections without a response; if it requires TLS, add ssl=true to the connection string",
        _ when response.StartsWith("HTTP/", StringComparison.Ordinal) => "is a web server; correct the address",
        _ => "is not a Redis server; correct the address",
    };
}
