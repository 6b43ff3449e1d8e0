using k8s;
using k8s.Autorest;
using k8s.Models;

namespace AspireElection.Stores.Kubernetes;

/// <summary>Whether this node may do all that an election needs, asked once: a right that is missing would else show only when it is first needed.</summary>
internal sealed class Rights(IKubernetes client, string space, TimeProvider clock)
{
    private static readonly string[] Verbs = ["create", "list", "watch", "patch"];

    private volatile bool _areKnown;

    /// <exception cref="StoreUnavailableException">One is missing.</exception>
    public async ValueTask CheckAsync(CancellationToken cancellationToken)
    {
        if (_areKnown)
            return;
        using var limit = new CancellationTokenSource(RequestBound.Longest, clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, limit.Token);
        try
        {
            var allowed = await Task.WhenAll(Verbs.Select(verb => MayAsync(verb, either.Token)));
            string[] missing = [.. Verbs.Where((_, verb) => !allowed[verb])];
            if (missing.Length > 0)
            {
                throw new StoreUnavailableException(
                    $"kubernetes {client.BaseUri.GetLeftPart(UriPartial.Authority)} does not let this node {string.Join(", ", missing)} leases in namespace '{space}'; {KubernetesTrouble.Role}")
                {
                    RightIsMissing = true,
                };
            }

            _areKnown = true;
        }
        catch (HttpOperationException)
        {
            // Who may not ask finds out by doing.
            _areKnown = true;
        }
        catch (Exception exception) when (KubernetesTrouble.Explains(exception) || exception is OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw KubernetesTrouble.Of(client.BaseUri, space, exception is OperationCanceledException ? new TimeoutException(null, exception) : exception, RequestBound.Longest);
        }
    }

    private async Task<bool> MayAsync(string verb, CancellationToken cancellationToken)
    {
        var review = new V1SelfSubjectAccessReview
        {
            Spec = new V1SelfSubjectAccessReviewSpec
            {
                ResourceAttributes = new V1ResourceAttributes { Verb = verb, Group = "coordination.k8s.io", Resource = "leases", NamespaceProperty = space },
            },
        };
        return (await client.AuthorizationV1.CreateSelfSubjectAccessReviewAsync(review, cancellationToken: cancellationToken)).Status.Allowed;
    }
}
