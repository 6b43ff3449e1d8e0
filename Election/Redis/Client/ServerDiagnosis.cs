using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Security.Authentication;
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
    /// Blocks the calling thread.
    /// </summary>
    /// <param name="server">The server to connect to.</param>
    /// <param name="settings">The client's settings.</param>
    /// <param name="service">The service name if the server is a Sentinel; otherwise null.</param>
    public static string? Run(EndPoint server, ClientSettings settings, string? service)
    {
        var options = settings.Options;
        try
        {
            // The empty line after PING makes a web server respond, which reveals a wrong address.
            var response = Send(server, settings, "PING\r\n\r\n"u8.ToArray());
            if (options.Ssl)
                return IsTls(response) ? CheckHandshake(server, settings) : Explain(response, options);
            if (response is ['+', ..])
                return CheckSentinel(server, settings, service);
            // A Sentinel can have other credentials than the primary.
            if (response is ['-', ..] && service is not null)
                return null;
            if (response is ['-', ..] && options.Password is { Length: > 0 })
                response = Send(server, settings, Resp.Handshake(options));
            return Explain(response, options);
        }
        catch (SocketException exception) when (exception.SocketErrorCode is SocketError.HostNotFound)
        {
            return $"has a host name that does not resolve ({exception.Message}); correct the connection string";
        }
        catch (Exception)
        {
            // The client's own error is reported instead. A certificate callback can throw any exception.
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
            StartUpdate();
        return _latest;
    }

    private void StartUpdate()
    {
        // With Sentinel, the options hold the addresses of the Sentinels and the client holds those of the servers.
        if (_connection.GetEndPoints(true) is [var server, ..])
        {
            _ = Task.Factory.StartNew(
                () => Update(server), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        }
    }

    private void Update(EndPoint server)
    {
        _latest = Run(server, ClientSettings.Of(_connection), service: null);
        if (_latest is { } problem && ErrorResponses.IsDenial(problem))
            Interlocked.Exchange(ref _nextAt, _clock.After(IntervalAfterDenial));
    }

    /// <summary>Detects a service name that is wrong, or missing although the server is a Sentinel.</summary>
    private static string? CheckSentinel(EndPoint server, ClientSettings settings, string? service)
    {
        if (service is not null)
            return Explain(Send(server, settings, Resp.Command("SENTINEL", "MASTER", service)), settings.Options);
        var response = Send(server, settings, Resp.Command("SENTINEL", "MASTERS"));
        return response is ['*', ..] ? RedisErrors.IsSentinel : null;
    }

    /// <summary>Sends a request without TLS. Returns null on a timeout, and "" if the server disconnects.</summary>
    private static string? Send(EndPoint server, ClientSettings settings, byte[] request)
    {
        using var connection = BlockingConnection.Connect(server, settings, useTls: false, StepTimeout);
        try
        {
            return connection.Probe(request);
        }
        catch (TimeoutException)
        {
            return null;
        }
        catch (IOException)
        {
            return string.Empty;
        }
    }

    /// <summary>Tries a TLS handshake and describes its failure, or returns null if it succeeds.</summary>
    private static string? CheckHandshake(EndPoint server, ClientSettings settings)
    {
        try
        {
            using var connection = BlockingConnection.Connect(server, settings, useTls: true, StepTimeout);
            return null;
        }
        catch (AuthenticationException exception)
        {
            return RedisErrors.TlsFailed(exception, settings.Options);
        }
        catch (Exception exception) when (exception is IOException or TimeoutException)
        {
            return "aborted the TLS handshake; check its log";
        }
    }

    private static bool IsTls(string? response) => response is "" or ['\x15', ..];

    private static string? Explain(string? response, ConfigurationOptions options) => response switch
    {
        null => "accepts connections but does not respond; check whether it is stopped, or is not a Redis server",
        ['+' or '-', ..] when options.Ssl =>
            "does not use TLS; remove ssl=true from the connection string, or use redis:// in a URL",
        ['-', ..] => RedisErrors.DescribeErrorResponse(response[1..].Split('\r')[0], options),
        ['+' or '*', ..] => null,
        _ when IsTls(response) =>
            "closes connections without a response; if it requires TLS, add ssl=true to the connection string, or " +
            "use rediss:// in a URL",
        _ when response.StartsWith("HTTP/", StringComparison.Ordinal) => "is a web server; correct the address",
        _ => "is not a Redis server; correct the address",
    };
}
