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
internal sealed class LeaseApi(IKubernetes client, string space, TimeProvider clock)
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// Without an explicit timeout, the server ends a watch after a number of minutes that it chooses.
    /// </summary>
    private const int WatchSeconds = 600;

    public ServerTime Time { get; } = new(clock);

    public TimeProvider Clock => clock;

    /// <summary>Returns the Lease, or null if it does not exist, and the resource version to watch from.</summary>
    public async ValueTask<(V1Lease? Lease, string Version)> LookAsync(string name, TimeSpan bound, CancellationToken cancellationToken)
    {
        var list = await AskAsync(
            t => client.CoordinationV1.ListNamespacedLeaseWithHttpMessagesAsync(space, fieldSelector: Only(name), cancellationToken: t),
            bound, repeatable: true, [], cancellationToken);
        return (list!.Items.FirstOrDefault(), list.Metadata.ResourceVersion);
    }

    /// <summary>Creates a Lease. Returns null if one with this name already exists.</summary>
    public ValueTask<V1Lease?> CreateAsync(
        string name, Dictionary<string, string> annotations, V1LeaseSpec spec, TimeSpan bound, CancellationToken cancellationToken, bool repeatable = true)
    {
        var lease = new V1Lease { Metadata = new V1ObjectMeta { Name = name, Annotations = annotations }, Spec = spec };
        return AskAsync(
            t => client.CoordinationV1.CreateNamespacedLeaseWithHttpMessagesAsync(lease, space, cancellationToken: t),
            bound, repeatable, [HttpStatusCode.Conflict], cancellationToken);
    }

    /// <summary>Patches a Lease. Returns null if it does not exist or its resource version does not match.</summary>
    public ValueTask<V1Lease?> PatchAsync(
        string name, V1Patch patch, TimeSpan bound, CancellationToken cancellationToken, bool repeatable = true) => AskAsync(
            t => client.CoordinationV1.PatchNamespacedLeaseWithHttpMessagesAsync(patch, name, space, cancellationToken: t),
            bound, repeatable, [HttpStatusCode.NotFound, HttpStatusCode.Conflict], cancellationToken);

    /// <summary>Streams the changes after a version until the server ends the watch or the connection breaks.</summary>
    public async IAsyncEnumerable<(V1Lease Lease, bool IsDeleted)> WatchAsync(
        string name, string version, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var ended = false;
        var events = client.CoordinationV1.WatchListNamespacedLeaseAsync(
            space, fieldSelector: Only(name), resourceVersion: version, timeoutSeconds: WatchSeconds, onError: _ => ended = true, cancellationToken: cancellationToken);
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
    public StoreUnavailableException Error(Exception exception, TimeSpan bound) =>
        KubernetesErrors.Create(client.BaseUri, space, exception, bound);

    /// <param name="ask">Sends the request.</param>
    /// <param name="bound">The total timeout for all attempts.</param>
    /// <param name="repeatable">Whether the request can be retried if it may already have been applied.</param>
    /// <param name="misses">The expected error status codes, for which null is returned.</param>
    /// <param name="cancellationToken">Cancels the wait. The server may still apply the request.</param>
    private async ValueTask<T?> AskAsync<T>(
        Func<CancellationToken, Task<HttpOperationResponse<T>>> ask, TimeSpan bound, bool repeatable, HttpStatusCode[] misses, CancellationToken cancellationToken)
        where T : class
    {
        using var limit = new CancellationTokenSource(bound, clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, limit.Token);
        HttpOperationException? lastRefusal = null;
        try
        {
            for (var pause = FirstPause; ; pause *= 2)
            {
                try
                {
                    using var answer = await ask(either.Token);
                    Time.Hear(answer.Response.Headers.Date);
                    return answer.Body;
                }
                catch (HttpOperationException refusal) when (misses.Contains(refusal.Response.StatusCode))
                {
                    return null;
                }
                catch (HttpOperationException refusal) when (MayRepeat(refusal.Response.StatusCode, repeatable))
                {
                    // If Retry-After exceeds the timeout, the call waits out the timeout, which paces its caller too.
                    lastRefusal = refusal;
                    var requested = RetryAfter.Of(refusal, Time.Now, limit: bound * 2);
                    await Task.Delay(requested > pause ? requested : pause, clock, either.Token);
                }
            }
        }
        catch (OperationCanceledException cancelled)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw Error((Exception?)lastRefusal ?? new TimeoutException(null, cancelled), bound);
        }
        catch (Exception exception) when (KubernetesErrors.IsExpected(exception))
        {
            throw Error(exception, bound);
        }
    }

    /// <summary>
    /// A throttled request (429) was never started, but a request that failed with 5xx may have been applied.
    /// </summary>
    private static bool MayRepeat(HttpStatusCode status, bool repeatable) =>
        status == HttpStatusCode.TooManyRequests || (repeatable && status >= HttpStatusCode.InternalServerError);

    private static string Only(string name) => $"metadata.name={name}";
}
