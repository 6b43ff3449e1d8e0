using System.Net.Http.Headers;
using k8s.Authentication;

namespace AspireElection.Stores.Kubernetes;

/// <summary>The token of a pod's service account, read for each request: the file is given a new one before the old one expires.</summary>
internal sealed class ServiceAccountToken(string file) : ITokenProvider
{
    /// <summary>Where each pod finds it.</summary>
    public const string OfPod = "/var/run/secrets/kubernetes.io/serviceaccount/token";

    public async Task<AuthenticationHeaderValue> GetAuthenticationHeaderAsync(CancellationToken cancellationToken) =>
        new("Bearer", (await File.ReadAllTextAsync(file, cancellationToken)).Trim());
}
