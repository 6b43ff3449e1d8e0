using System.Net;
using System.Text.Json;
using AspireElection.AspNetCore;
using AspireElection.AspNetCore.Admin;
using AspireElection.Dashboard.Watching;

namespace AspireElection.Dashboard.Nodes;

/// <summary>
/// What the dashboard asks a worker, at the address that the store names. Whoever may write into the store writes
/// addresses, so one is believed only where it is this machine's own or was allowed, no redirect and no proxy leads elsewhere,
/// and time and size of an answer are bounded.
/// </summary>
internal sealed class NodeClient : IDisposable
{
    private const int LongestAnswer = 256 * 1024;

    /// <summary>For what is asked again and again; the next answer is as good.</summary>
    public static readonly TimeSpan Short = TimeSpan.FromSeconds(1);

    /// <summary>For a drill, which somebody waits for.</summary>
    public static readonly TimeSpan Long = TimeSpan.FromSeconds(3);

    private readonly HttpClient _http = new(new SocketsHttpHandler
    {
        AllowAutoRedirect = false,
        UseProxy = false,
        UseCookies = false,
        ConnectTimeout = Long,
        PooledConnectionIdleTimeout = TimeSpan.FromSeconds(15),
        MaxConnectionsPerServer = 4,
        MaxResponseHeadersLength = 16,
        // No trace of each question: they would bury those of the elections.
        ActivityHeadersPropagator = null,
    })
    {
        MaxResponseContentBufferSize = LongestAnswer,
        Timeout = Timeout.InfiniteTimeSpan,
    };

    /// <summary>
    /// Where a node may be told to run a drill; null where it is not to be. Only on this machine: orders go in the clear.
    /// </summary>
    public static Uri? Place(string? address) => Root(address) is { } root && HostList.IsLoopback(root.Host) ? root : null;

    /// <summary>
    /// Where a node may be asked; null where it is not to be. A page that others can reach would look at this machine for them: it
    /// asks nobody but whom its settings name.
    /// </summary>
    public static Uri? Place(string? address, PageSettings settings) =>
        Root(address) is { } root && (settings.Asked.Has(root.Host) || (!settings.IsPublic && HostList.IsLoopback(root.Host))) ? root : null;

    /// <summary>Whether somebody is there, and leads. Any answer is one, also that of an older program.</summary>
    public async Task<CallAnswer> CallAsync(Uri place, CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(Short);
        try
        {
            using var response = await _http.GetAsync(new Uri(place, "leader"), HttpCompletionOption.ResponseHeadersRead, limit.Token);
            return response.IsSuccessStatusCode ? CallAnswer.Leads : CallAnswer.Follows;
        }
        catch (Exception exception) when (exception is HttpRequestException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return CallAnswer.None;
        }
    }

    /// <summary>What the worker there tells of its elections.</summary>
    /// <exception cref="HttpRequestException">It was not reached, or its answer was refused or too long.</exception>
    /// <exception cref="OperationCanceledException">It took too long.</exception>
    /// <exception cref="JsonException">Its answer is none of a worker.</exception>
    public async Task<IReadOnlyList<NodeAnswer>> AskAsync(Uri place, TimeSpan bound, CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(bound);
        using var response = await _http.GetAsync(new Uri(place, "election"), limit.Token);
        if (response.StatusCode != HttpStatusCode.OK)
            throw new HttpRequestException($"answered {(int)response.StatusCode}", null, response.StatusCode);
        return NodeAnswer.Read(await response.Content.ReadAsByteArrayAsync(limit.Token));
    }

    /// <summary>Orders something, and shows that it has the token (<see cref="DrillProof"/>); the answer's status alone, for its text could be anybody's.</summary>
    /// <exception cref="HttpRequestException">No answer came.</exception>
    /// <exception cref="OperationCanceledException">It took too long.</exception>
    public async Task<HttpStatusCode> OrderAsync(Uri place, string election, string order, CandidateId node, string token, CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(Long);
        return await DrillProof.SendAsync(_http, place, election, $"/election/{election}/{order}", $"{node.NodeId}#{node.InstanceId}", token, limit.Token);
    }

    public void Dispose() => _http.Dispose();

    /// <summary>Null for what is no address of a web server as a whole.</summary>
    private static Uri? Root(string? address) =>
        Uri.TryCreate(address, UriKind.Absolute, out var uri) && uri is { Scheme: "http" or "https", UserInfo: "", PathAndQuery: "/", Fragment: "" } ? uri : null;
}
