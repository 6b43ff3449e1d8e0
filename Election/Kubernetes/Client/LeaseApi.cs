using System.Net;
using System.Runtime.CompilerServices;
using AspireElection.Timing;
using k8s;
using k8s.Autorest;
using k8s.Models;

namespace AspireElection.Stores.Kubernetes;

/// <summary>Requests for the Leases of one namespace, each bounded in time. A list, a watch, a creation and a patch are all that is asked.</summary>
/// <remarks>
/// A list of one name is a look that also tells from where to watch, where the Lease is missing as well. A patch that names the version of
/// the Lease is refused where it has another one, and keeps what it does not name: what later versions of Kubernetes add stays.
/// </remarks>
internal sealed class LeaseApi(IKubernetes client, string space, TimeProvider clock)
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(50);

    /// <summary>The server ends a watch by itself after some minutes, at a time of its own; so many are asked for to be sure of it.</summary>
    private const int WatchSeconds = 600;

    public ServerTime Time { get; } = new(clock);

    public TimeProvider Clock => clock;

    /// <summary>The Lease, null where there is none; and the version from which to watch it.</summary>
    public async ValueTask<(V1Lease? Lease, string Version)> LookAsync(string name, TimeSpan bound, CancellationToken cancellationToken)
    {
        var list = await AskAsync(
            t => client.CoordinationV1.ListNamespacedLeaseWithHttpMessagesAsync(space, fieldSelector: Only(name), cancellationToken: t),
            bound, repeatable: true, [], cancellationToken);
        return (list!.Items.FirstOrDefault(), list.Metadata.ResourceVersion);
    }

    /// <summary>Null where there is one of this name.</summary>
    public ValueTask<V1Lease?> CreateAsync(
        string name, Dictionary<string, string> annotations, V1LeaseSpec spec, TimeSpan bound, CancellationToken cancellationToken, bool repeatable = true)
    {
        var lease = new V1Lease { Metadata = new V1ObjectMeta { Name = name, Annotations = annotations }, Spec = spec };
        return AskAsync(
            t => client.CoordinationV1.CreateNamespacedLeaseWithHttpMessagesAsync(lease, space, cancellationToken: t),
            bound, repeatable, [HttpStatusCode.Conflict], cancellationToken);
    }

    /// <summary>Null where the Lease is gone, or is not as the patch wants it.</summary>
    public ValueTask<V1Lease?> PatchAsync(
        string name, V1Patch patch, TimeSpan bound, CancellationToken cancellationToken, bool repeatable = true) => AskAsync(
            t => client.CoordinationV1.PatchNamespacedLeaseWithHttpMessagesAsync(patch, name, space, cancellationToken: t),
            bound, repeatable, [HttpStatusCode.NotFound, HttpStatusCode.Conflict], cancellationToken);

    /// <summary>What changes from a version on, until the server ends it or its connection breaks.</summary>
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
            // It has a version and nothing else: taken for the Lease, nobody would hold it.
            if (type == WatchEventType.Bookmark)
                continue;
            yield return (lease, type == WatchEventType.Deleted);
        }
    }

    /// <summary>Describes a failed request in one line.</summary>
    public StoreUnavailableException Error(Exception exception, TimeSpan bound) =>
        KubernetesErrors.Create(client.BaseUri, space, exception, bound);

    /// <param name="ask">The request.</param>
    /// <param name="bound">How long to wait, over all attempts.</param>
    /// <param name="repeatable">Whether a request that may have been done already can be sent again.</param>
    /// <param name="misses">Refusals that are an answer: null.</param>
    /// <param name="cancellationToken">Ends the wait, not what the server may be doing.</param>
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

    /// <summary>Too many requests: it was not even begun. Whatever the server could not do may have been done behind it.</summary>
    private static bool MayRepeat(HttpStatusCode status, bool repeatable) =>
        status == HttpStatusCode.TooManyRequests || (repeatable && status >= HttpStatusCode.InternalServerError);

    private static string Only(string name) => $"metadata.name={name}";
}
