using System.Net.Http.Headers;
using k8s.Authentication;

namespace AspireElection.Stores.Kubernetes;

/// <summary>
/// Provides the token of a pod's service account. The file is read for every request, because Kubernetes rotates the
/// token before it expires.
/// </summary>
internal sealed class ServiceAccountToken(string file) : ITokenProvider
{
    /// <summary>The path at which Kubernetes mounts the service account token in every pod.</summary>
    public const string PodTokenPath = "/var/run/secrets/kubernetes.io/serviceaccount/token";

    public async Task<AuthenticationHeaderValue> GetAuthenticationHeaderAsync(CancellationToken cancellationToken) =>
        new("Bearer", (await File.ReadAllTextAsync(file, cancellationToken)).Trim());
}
