using System.Net;
using System.Text.Json;
using AspireElection.AspNetCore;
using AspireElection.AspNetCore.Admin;
using AspireElection.Dashboard.Watching;

namespace AspireElection.Dashboard.Nodes;

/// <summary>
/// Calls workers at the addresses found in the store. Anyone with write access to the store controls those addresses,
/// so only loopback and explicitly allowed hosts are called, redirects and proxies are disabled, and responses are
/// limited in time and size.
/// </summary>
internal sealed class NodeClient(PageSettings settings) : IDisposable
{
    private const int MaxResponseBytes = 256 * 1024;

    /// <summary>The timeout for polling a node. It can be short, because the next poll follows soon.</summary>
    public static readonly TimeSpan PollTimeout = TimeSpan.FromSeconds(1);

    private readonly TimeSpan _commandTimeout = settings.CommandTimeout;

    private readonly HttpClient _http = new(new SocketsHttpHandler
    {
        AllowAutoRedirect = false,
        UseProxy = false,
        UseCookies = false,
        ConnectTimeout = settings.CommandTimeout,
        PooledConnectionIdleTimeout = TimeSpan.FromSeconds(15),
        MaxConnectionsPerServer = 4,
        MaxResponseHeadersLength = 16,
        // Tracing is disabled because the polling requests would drown out the traces of the elections.
        ActivityHeadersPropagator = null,
    })
    {
        MaxResponseContentBufferSize = MaxResponseBytes,
        Timeout = Timeout.InfiniteTimeSpan,
    };

    /// <summary>
    /// Returns the base URL for sending commands to a node, or null if that is not allowed. Only loopback is
    /// allowed, because the requests are not encrypted.
    /// </summary>
    public static Uri? CommandUrl(string? address) =>
        ParseBaseUrl(address) is { } root && HostList.IsLoopback(root.Host) ? root : null;

    /// <summary>
    /// Returns the base URL for querying a node, or null if that is not allowed. An election page that other machines
    /// can reach queries only the configured hosts, because it would otherwise probe this machine's ports on behalf of
    /// remote users.
    /// </summary>
    public static Uri? QueryUrl(string? address, PageSettings settings) =>
        ParseBaseUrl(address) is { } root &&
            (settings.AllowedWorkerHosts.Contains(root.Host) || (!settings.IsPublic && HostList.IsLoopback(root.Host)))
            ? root
            : null;

    /// <summary>
    /// Checks whether a node responds and is the leader. Any HTTP response counts as alive, so older workers are
    /// supported.
    /// </summary>
    public async Task<ProbeResult> ProbeAsync(Uri baseUrl, CancellationToken cancellationToken)
    {
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        cancellation.CancelAfter(PollTimeout);
        try
        {
            using var response = await _http.GetAsync(
                new Uri(baseUrl, "leader"), HttpCompletionOption.ResponseHeadersRead, cancellation.Token);
            return response switch
            {
                { IsSuccessStatusCode: true } => ProbeResult.Leader,
                { StatusCode: HttpStatusCode.ServiceUnavailable } => ProbeResult.NotLeader,
                _ => ProbeResult.Error,
            };
        }
        catch (Exception exception) when (exception is HttpRequestException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return ProbeResult.NoResponse;
        }
    }

    /// <summary>Gets a worker's details for each of its elections.</summary>
    /// <exception cref="HttpRequestException">
    /// The request failed, the status was not 200, or the response was too large.
    /// </exception>
    /// <exception cref="OperationCanceledException">The request timed out.</exception>
    /// <exception cref="JsonException">The response does not have the format of a worker's details.</exception>
    public async Task<IReadOnlyList<WorkerDetails>> GetDetailsAsync(
        Uri baseUrl, TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        cancellation.CancelAfter(timeout);
        using var response = await _http.GetAsync(new Uri(baseUrl, "election"), cancellation.Token);
        if (response.StatusCode != HttpStatusCode.OK)
            throw new HttpRequestException(
                $"The worker returned HTTP {(int)response.StatusCode}.", null, response.StatusCode);
        return WorkerDetails.Read(await response.Content.ReadAsByteArrayAsync(cancellation.Token));
    }

    /// <summary>
    /// Checks with an unauthenticated request that the node is still at its address, because another process may have
    /// reused the port of a dead worker. The response can be forged, but an impostor receives nothing that is valid for
    /// another node.
    /// </summary>
    /// <returns>An error, or null if the node responded.</returns>
    public async Task<string?> VerifyAsync(
        Uri baseUrl, string election, CandidateId node, CancellationToken cancellationToken)
    {
        try
        {
            var details = await GetDetailsAsync(baseUrl, _commandTimeout, cancellationToken);
            return details.Any(a => a.Matches(election, node))
                ? null
                : $"a different node responded at {baseUrl.Authority}";
        }
        catch (Exception exception)
            when (exception is HttpRequestException or JsonException or OperationCanceledException)
        {
            return NodeErrors.Describe(exception, baseUrl);
        }
    }

    /// <summary>
    /// Sends an admin command with its <see cref="CommandSignature"/>. Returns only the status code, because the
    /// response body is untrusted.
    /// </summary>
    /// <exception cref="HttpRequestException">No response was received.</exception>
    /// <exception cref="OperationCanceledException">The request timed out.</exception>
    public async Task<HttpStatusCode> SendCommandAsync(
        Uri baseUrl,
        string election,
        string command,
        CandidateId node,
        string token,
        CancellationToken cancellationToken,
        Action<string>? onNote = null)
    {
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        cancellation.CancelAfter(_commandTimeout);
        return await CommandSignature.SendAsync(
            _http,
            baseUrl,
            election,
            $"/election/{election}/{command}",
            $"{node.NodeId}#{node.InstanceId}",
            token,
            cancellation.Token,
            onNote);
    }

    public void Dispose() => _http.Dispose();

    /// <summary>
    /// Parses an HTTP or HTTPS URL without user info, path, query or fragment. Returns null otherwise.
    /// </summary>
    private static Uri? ParseBaseUrl(string? address) =>
        Uri.TryCreate(address, UriKind.Absolute, out var uri) &&
            uri is { Scheme: "http" or "https", UserInfo: "", PathAndQuery: "/", Fragment: "" }
            ? uri
            : null;
}
