using System.Net;
using k8s;
using k8s.Autorest;
using k8s.Models;

namespace AspireElection.Stores.Kubernetes;

/// <summary>Distinguishes a missing permission from a temporary denial.</summary>
/// <remarks>
/// An API server that is starting denies everything until it has loaded its cluster roles, and denies Leases until it
/// has also loaded the namespace's roles and bindings. A permission therefore counts as missing only if the server has
/// loaded its cluster roles and denies it in every attempt for five seconds.
/// </remarks>
internal sealed class Permissions(IKubernetes client, string namespaceName, TimeProvider clock)
{
    public static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);

    private const int MaxRetries = 10;

    private static readonly string[] Verbs = ["create", "list", "watch", "patch"];

    private volatile bool _isReviewed;

    /// <summary>Campaigns, and repeats the campaign for a limited time while the server denies it.</summary>
    /// <exception cref="StoreUnavailableException">The campaign failed, or a permission is missing.</exception>
    public async ValueTask<Grant> AcquireAsync(Func<ValueTask<Grant>> acquire, CancellationToken cancellationToken)
    {
        for (var retry = 0; ; retry++)
        {
            var startedAt = clock.GetTimestamp();
            // Without an access review, a missing RBAC verb would go unnoticed until this node first needs it.
            var review = _isReviewed ? null : await QueryAsync(ReviewAsync, cancellationToken);
            StoreUnavailableException denial;
            if (review is { Denied.Length: > 0 })
            {
                denial = KubernetesErrors.Denied(client.BaseUri, namespaceName, review.Denied, review.Reason);
            }
            else
            {
                try
                {
                    return await acquire();
                }
                catch (StoreUnavailableException exception) when (IsForbidden(exception.InnerException))
                {
                    _isReviewed = false;
                    // A campaign that outlasted the request timeout had its permissions, so earlier denials do not
                    // apply to it.
                    if (clock.GetElapsedTime(startedAt) > RequestTimeout.Max)
                        throw;
                    if (review is { IsForbidden: true } && !await QueryAsync(HasLoadedRolesAsync, cancellationToken))
                        throw;
                    // If the access review allows every verb, the 403 comes from a quota, an admission rule or a
                    // namespace deletion.
                    if (retry == MaxRetries && review is not { IsForbidden: true })
                        throw;
                    denial = exception;
                }
            }

            if (retry == MaxRetries)
                throw new StoreUnavailableException(
                    denial.Message, denial.InnerException)
                { IsPermissionDenied = true };
            await Task.Delay(RetryDelay, clock, cancellationToken);
        }
    }

    private static bool IsForbidden(Exception? exception) =>
        exception is HttpOperationException { Response.StatusCode: HttpStatusCode.Forbidden };

    private async Task<Review> ReviewAsync(CancellationToken cancellationToken)
    {
        try
        {
            var results = await Task.WhenAll(Verbs.Select(verb => ReviewAsync(verb, cancellationToken)));
            string[] denied = [.. Verbs.Where((_, index) => !results[index].Allowed)];
            _isReviewed = denied.Length == 0;
            var reason = results.Where(r => !r.Allowed)
                .SelectMany(r => new[] { r.Reason, r.EvaluationError })
                .FirstOrDefault(text => !string.IsNullOrEmpty(text));
            return new Review(denied, reason, IsForbidden: false);
        }
        catch (HttpOperationException httpError)
        {
            // The access review is optional: the campaign's own requests report what is wrong. Repeating the review
            // would add to the load of a server that is throttling or failing.
            _isReviewed =
                httpError.Response?.StatusCode is not (HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden);
            return new Review([], null, IsForbidden(httpError));
        }
    }

    private async Task<V1SubjectAccessReviewStatus> ReviewAsync(string verb, CancellationToken cancellationToken)
    {
        var attributes = new V1ResourceAttributes
        {
            Verb = verb,
            Group = "coordination.k8s.io",
            Resource = "leases",
            NamespaceProperty = namespaceName,
        };
        var review = await client.AuthorizationV1.CreateSelfSubjectAccessReviewAsync(
            new V1SelfSubjectAccessReview { Spec = new() { ResourceAttributes = attributes } },
            cancellationToken: cancellationToken);
        return review.Status;
    }

    /// <summary>
    /// Checks whether the API server has loaded its cluster roles. A default role lets every user, even an anonymous
    /// one, read the server version.
    /// </summary>
    private async Task<bool> HasLoadedRolesAsync(CancellationToken cancellationToken)
    {
        try
        {
            await client.Version.GetCodeAsync(cancellationToken);
            return true;
        }
        catch (HttpOperationException)
        {
            return false;
        }
    }

    private async Task<T> QueryAsync<T>(Func<CancellationToken, Task<T>> query, CancellationToken cancellationToken)
    {
        using var limit = new CancellationTokenSource(RequestTimeout.Max, clock);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, limit.Token);
        try
        {
            return await query(linked.Token);
        }
        catch (Exception exception) when (
            KubernetesErrors.IsExpected(exception) || exception is OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var cause = exception is OperationCanceledException ? new TimeoutException(null, exception) : exception;
            throw KubernetesErrors.Create(client.BaseUri, namespaceName, cause, RequestTimeout.Max);
        }
    }

    /// <param name="Denied">The verbs that the server denies.</param>
    /// <param name="Reason">The server's explanation, if it gave one.</param>
    /// <param name="IsForbidden">Whether the server denied the access review request itself.</param>
    private sealed record Review(string[] Denied, string? Reason, bool IsForbidden);
}
