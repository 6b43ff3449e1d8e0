using AspireElection.Stores.Kubernetes;
using k8s;

namespace AspireElection.Hosting;

/// <summary>Extension methods for using Kubernetes as the store of an election.</summary>
public static class KubernetesElectionExtensions
{
    /// <summary>Uses a Kubernetes Lease as the store of the election.</summary>
    /// <param name="election">The election builder.</param>
    /// <param name="options">
    /// The cluster and namespace. Defaults to those of this pod. An invalid configuration fails host startup with an
    /// <see cref="ArgumentException"/>.
    /// </param>
    public static ElectionBuilder UseKubernetes(this ElectionBuilder election, KubernetesOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(election);
        return election.UseStore(_ => new KubernetesStore(options));
    }

    /// <summary>Uses a Kubernetes Lease as the store of the election, through the application's own client.</summary>
    /// <param name="election">The election builder.</param>
    /// <param name="client">
    /// Resolves the client, for example <c>services => services.GetRequiredService&lt;IKubernetes&gt;()</c>.
    /// </param>
    /// <param name="space">The namespace of the Lease.</param>
    public static ElectionBuilder UseKubernetes(
        this ElectionBuilder election, Func<IServiceProvider, IKubernetes> client, string space)
    {
        ArgumentNullException.ThrowIfNull(election);
        ArgumentNullException.ThrowIfNull(client);
        ArgumentException.ThrowIfNullOrEmpty(space);
        return election.UseStore(services => new KubernetesStore(client(services), space));
    }
}
