using System.Net;
using System.Runtime.CompilerServices;
using AspireElection.Timing;
using k8s;
using k8s.Autorest;
using k8s.Models;

namespace AspireElection.Stores.Kubernetes;

/// <summary>Lists, watches, creates and patches the Leases of one namespace. Every request has a timeout.</summary>
/// <remarks>
/// A Lease is read by listing its name, because a list returns a resource version to watch from even if the Lease does
/// not exist. A patch that includes a resource version is rejected if the Lease has changed since. A patch preserves
/// the fields that it does not mention, including any that later Kubernetes versions add.
/// </remarks>
internal sealed class LeaseApi(IKubernetes client, string namespaceName, TimeProvider clock)
{
    private static readonly TimeSpan InitialRetryDelay = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// Without an explicit timeout, the server ends a watch after a number of minutes that it chooses.
    /// </summary>
    private const int WatchTimeoutSeconds = 600;

    public ServerTime Time { get; } = new(clock);

    public TimeProvider Clock => clock;

    /// <summary>Returns the Lease, or null if it does not exist, and the resource version to watch from.</summary>
    public async ValueTask<(V1Lease? Lease, string Version)> ReadAsync(
        string name, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var list = await SendAsync(
            t =>
                client.CoordinationV1.ListNamespacedLeaseWithHttpMessagesAsync(
                    namespaceName, fieldSelector: NameSelector(name), cancellationToken: t),
            timeout, isIdempotent: true, [], cancellationToken);
        return (list!.Items.FirstOrDefault(), list.Metadata.ResourceVersion);
    }

    /// <summary>Creates a Lease. Returns null if one with this name already exists.</summary>
    public ValueTask<V1Lease?> CreateAsync(
        string name,
        Dictionary<string, string> annotations,
        V1LeaseSpec spec,
        TimeSpan timeout,
        CancellationToken cancellationToken,
        bool isIdempotent = true)
    {
        var lease = new V1Lease { Metadata = new V1ObjectMeta { Name = name, Annotations = annotations }, Spec = spec };
        return SendAsync(
            t =>
                client.CoordinationV1.CreateNamespacedLeaseWithHttpMessagesAsync(
                    lease, namespaceName, cancellationToken: t),
            timeout, isIdempotent, [HttpStatusCode.Conflict], cancellationToken);
    }

    /// <summary>Patches a Lease. Returns null if it does not exist or its resource version does not match.</summary>
    public ValueTask<V1Lease?> PatchAsync(
        string name, V1Patch patch, TimeSpan timeout, CancellationToken cancellationToken, bool isIdempotent = true) =>
            SendAsync(
                t =>
                    client.CoordinationV1.PatchNamespacedLeaseWithHttpMessagesAsync(
                        patch, name, namespaceName, cancellationToken: t),
                timeout, isIdempotent, [HttpStatusCode.NotFound, HttpStatusCode.Conflict], cancellationToken);

    /// <summary>
    /// Streams a Lease's changes after a resource version until the server ends the watch or the connection breaks.
    /// </summary>
    public async IAsyncEnumerable<(V1Lease Lease, bool IsDeleted)> WatchAsync(
        string name, string version, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var untraced = Untraced.StartRequest();
        var ended = false;
        var events = client.CoordinationV1.WatchListNamespacedLeaseAsync(
            namespaceName,
            fieldSelector: NameSelector(name),
            resourceVersion: version,
            timeoutSeconds: WatchTimeoutSeconds,
            onError: _ => ended = true,
            cancellationToken: cancellationToken);
        await foreach (var (type, lease) in events)
        {
            if (ended)
                yield break;
            // A bookmark carries only a resource version, so it would be mistaken for a Lease without a holder.
            if (type == WatchEventType.Bookmark)
                continue;
            yield return (lease, type == WatchEventType.Deleted);
        }
    }

    /// <summary>Describes a failed request in one line.</summary>
    public StoreUnavailableException CreateException(Exception exception, TimeSpan timeout) =>
        KubernetesErrors.Create(client.BaseUri, namespaceName, exception, timeout);

    /// <param name="request">Sends the request.</param>
    /// <param name="timeout">The total timeout for all attempts.</param>
    /// <param name="isIdempotent">Whether the request can be retried if it may already have been applied.</param>
    /// <param name="nullStatusCodes">The expected error status codes, for which null is returned.</param>
    /// <param name="cancellationToken">Cancels the wait. The server may still apply the request.</param>
    private async ValueTask<T?> SendAsync<T>(
        Func<CancellationToken, Task<HttpOperationResponse<T>>> request,
        TimeSpan timeout,
        bool isIdempotent,
        HttpStatusCode[] nullStatusCodes,
        CancellationToken cancellationToken)
        where T : class
    {
        using var untraced = Untraced.StartRequest();
        using var limit = new CancellationTokenSource(timeout, clock);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, limit.Token);
        HttpOperationException? lastError = null;
        try
        {
            for (var delay = InitialRetryDelay; ; delay *= 2)
            {
                try
                {
                    using var response = await request(linked.Token);
                    Time.Record(response.Response.Headers.Date);
                    return response.Body;
                }
                catch (HttpOperationException httpError) when (nullStatusCodes.Contains(httpError.Response.StatusCode))
                {
                    return null;
                }
                catch (HttpOperationException httpError) when (CanRetry(httpError.Response.StatusCode, isIdempotent))
                {
                    // If Retry-After exceeds the timeout, the call waits out the timeout, which paces its caller too.
                    lastError = httpError;
                    var requested = RetryAfter.GetDelay(httpError, Time.Now, limit: timeout * 2);
                    await Task.Delay(requested > delay ? requested : delay, clock, linked.Token);
                }
            }
        }
        catch (OperationCanceledException canceled)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw CreateException((Exception?)lastError ?? new TimeoutException(null, canceled), timeout);
        }
        catch (Exception exception) when (KubernetesErrors.IsExpected(exception))
        {
            throw CreateException(exception, timeout);
        }
    }

    /// <summary>
    /// A throttled request (429) was never started, but a request that failed with 5xx may have been applied.
    /// </summary>
    private static bool CanRetry(HttpStatusCode status, bool isIdempotent) =>
        status == HttpStatusCode.TooManyRequests || (isIdempotent && status >= HttpStatusCode.InternalServerError);

    private static string NameSelector(string name) => $"metadata.name={name}";
}
