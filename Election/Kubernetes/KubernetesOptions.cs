using k8s;

namespace AspireElection.Stores.Kubernetes;

/// <summary>Where Kubernetes is, who asks, and in which namespace the Leases are.</summary>
public sealed class KubernetesOptions
{
    private const string HowTo = "run in a pod with a service account, or name a kubeconfig (KUBECONFIG, or ~/.kube/config)";

    internal KubernetesOptions(KubernetesClientConfiguration configuration, string? space = null)
    {
        Configuration = configuration;
        // Over HTTP/2 all requests and watches share one connection: one that a firewall forgot would hang them all for minutes.
        configuration.DisableHttp2 = true;
        configuration.FirstMessageHandlerSetup = static handler =>
        {
            var sockets = (SocketsHttpHandler)handler;
            sockets.ConnectTimeout = RequestBound.Longest;
            // The election has spans of its own; each renewal would be a trace, and a watch one of minutes.
            sockets.ActivityHeadersPropagator = null;
        };
        Namespace = space is { Length: > 0 } ? space : configuration.Namespace?.Trim() is { Length: > 0 } found ? found : "default";
    }

    /// <summary>Namespace of the Leases.</summary>
    public string Namespace { get; }

    internal KubernetesClientConfiguration Configuration { get; }

    /// <summary>Reads where it is. In a pod nothing has to be said: its service account says it all, and its token is read again as it changes.</summary>
    /// <param name="kubeconfig">
    /// File that says where the cluster is and who asks. Default: the one that <c>KUBECONFIG</c> names, else the service account of this pod,
    /// else <c>~/.kube/config</c>.
    /// </param>
    /// <param name="space">Namespace of the Leases. Default: that of the pod, else of the kubeconfig, else <c>default</c>.</param>
    /// <exception cref="ArgumentException">There are none of these, or they cannot be read.</exception>
    public static KubernetesOptions Read(string? kubeconfig = null, string? space = null)
    {
        var named = Environment.GetEnvironmentVariable("KUBECONFIG") ?? "";
        try
        {
            var configuration =
                kubeconfig is { Length: > 0 } && kubeconfig != named ? KubernetesClientConfiguration.BuildConfigFromConfigFile(kubeconfig)
                // It may name several files, which belong together.
                : named.Length > 0 ? KubernetesClientConfiguration.BuildDefaultConfig()
                : KubernetesClientConfiguration.IsInCluster() ? OfPod()
                : KubernetesClientConfiguration.BuildConfigFromConfigFile();
            return new KubernetesOptions(configuration, space);
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            // Files, YAML, certificates and addresses are wrong each in its own way.
            throw new ArgumentException($"no Kubernetes is known here ({ForeignText.Line(exception.Message)}); {HowTo}", exception);
        }
    }

    private static KubernetesClientConfiguration OfPod()
    {
        var configuration = KubernetesClientConfiguration.InClusterConfig();
        // The client's own reads the file once a minute of the wall clock: set back, that clock would have it use a token that has expired.
        configuration.TokenProvider = new ServiceAccountToken(ServiceAccountToken.OfPod);
        return configuration;
    }

    /// <summary>Returns the server's address, without credentials, and the namespace.</summary>
    public override string ToString()
    {
        var server = Uri.TryCreate(Configuration.Host, UriKind.Absolute, out var uri) && uri.UserInfo.Length > 0
            ? KubernetesErrors.NameOf(uri)
            : Configuration.Host.TrimEnd('/');
        return $"{server}, namespace {Namespace}";
    }
}
