using System.Globalization;
using System.Net;
using System.Text;
using AspireElection.AspNetCore;
using AspireElection.AspNetCore.Admin;
using AspireElection.Dashboard.Watching;

namespace AspireElection.Dashboard.Nodes;

/// <summary>
/// Calls the routes of <see cref="FailoverTestEndpoints"/> at the addresses found in the store. Anyone with write
/// access to the store controls those addresses, so only loopback is called, redirects and proxies are disabled, and
/// responses are limited in time and size.
/// </summary>
/// <param name="commandTimeout">The timeout of each request of a command.</param>
internal sealed class NodeClient(TimeSpan commandTimeout) : IDisposable
{
    /// <summary>Allows for a busy machine, on which a node compiles the route during its first request.</summary>
    public static readonly TimeSpan DefaultCommandTimeout = TimeSpan.FromSeconds(10);

    private const int MaxResponseBytes = 16 * 1024;

    /// <summary>The timeout of a probe. It can be short, because the next one follows soon.</summary>
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(1);

    private readonly HttpClient _http = new(new SocketsHttpHandler
    {
        AllowAutoRedirect = false,
        UseProxy = false,
        UseCookies = false,
        ConnectTimeout = commandTimeout,
        PooledConnectionIdleTimeout = TimeSpan.FromSeconds(15),
        MaxConnectionsPerServer = 4,
        MaxResponseHeadersLength = 16,
        // Tracing is disabled because the probes would drown out the traces of the elections.
        ActivityHeadersPropagator = null,
    })
    {
        MaxResponseContentBufferSize = MaxResponseBytes,
        Timeout = Timeout.InfiniteTimeSpan,
    };

    /// <summary>
    /// Returns the base URL of a node, or null unless its address is an HTTP or HTTPS URL on loopback without user
    /// info, path, query or fragment.
    /// </summary>
    public static Uri? FindBaseUrl(string? address) =>
        Uri.TryCreate(address, UriKind.Absolute, out var uri)
            && uri is { Scheme: "http" or "https", UserInfo: "", PathAndQuery: "/", Fragment: "" }
            && Loopback.Contains(uri.Host)
            ? uri
            : null;

    /// <summary>Checks whether a node responds, and in which term it leads. The term is 0 if it does not.</summary>
    public async Task<(ProbeResult Result, long Term)> ProbeAsync(
        Uri baseUrl, string election, CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(ProbeTimeout);
        try
        {
            using var response = await _http.GetAsync(RouteOf(baseUrl, election, "leader"), timeout.Token);
            if (response.StatusCode == HttpStatusCode.ServiceUnavailable)
                return (ProbeResult.NotLeader, 0);

            var body = await response.Content.ReadAsByteArrayAsync(timeout.Token);
            return response.IsSuccessStatusCode && long.TryParse(body, CultureInfo.InvariantCulture, out var term)
                ? (ProbeResult.Leader, term)
                : (ProbeResult.Error, 0);
        }
        catch (Exception exception) when (exception is HttpRequestException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return (ProbeResult.NoResponse, 0);
        }
    }

    /// <summary>Fetches the nonce with which one command to a node is signed.</summary>
    /// <exception cref="HttpRequestException">The node did not respond with a nonce.</exception>
    /// <exception cref="OperationCanceledException">The request timed out.</exception>
    public async Task<string> GetNonceAsync(Uri baseUrl, string election, CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(commandTimeout);
        var body = await _http.GetByteArrayAsync(RouteOf(baseUrl, election, "number"), timeout.Token);
        var nonce = Encoding.ASCII.GetString(body);
        return CommandSignature.IsNonce(nonce)
            ? nonce
            : throw new HttpRequestException("The response is not a nonce.", null, HttpStatusCode.NotFound);
    }

    /// <summary>Sends a signed command. Returns only the status code, because the response is untrusted.</summary>
    /// <exception cref="HttpRequestException">No response was received.</exception>
    /// <exception cref="OperationCanceledException">The request timed out.</exception>
    public async Task<HttpStatusCode> SendAsync(
        Uri route, CandidateId node, string token, string nonce, CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(commandTimeout);
        using var request = new HttpRequestMessage(HttpMethod.Post, route);
        request.Headers.Authorization =
            CommandSignature.CreateHeader(token, nonce, $"{node.NodeId}#{node.InstanceId}", route.PathAndQuery);
        using var response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, timeout.Token);
        return response.StatusCode;
    }

    public static Uri RouteOf(Uri baseUrl, string election, string command) =>
        new(baseUrl, $"/election/{election}/{command}");

    public void Dispose() => _http.Dispose();
}
