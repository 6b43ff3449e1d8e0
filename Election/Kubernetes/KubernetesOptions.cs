using System.Security.Cryptography.X509Certificates;
using k8s;

namespace AspireElection.Stores.Kubernetes;

/// <summary>The address and credentials of a Kubernetes API server, and the namespace of the Leases.</summary>
public sealed class KubernetesOptions
{
    private const string ConfigurationAdvice =
        "run in a pod with a service account, or provide a kubeconfig (KUBECONFIG, or ~/.kube/config)";

    internal KubernetesOptions(KubernetesClientConfiguration configuration, string? space = null)
    {
        Configuration = configuration;
        // With HTTP/2, all requests and watches share one connection. If a firewall silently dropped it, they would all
        // hang for minutes.
        configuration.DisableHttp2 = true;
        // Given these, the client would install a validation callback that ignores the server's host name.
        var authorities = configuration.SslCaCerts;
        configuration.SslCaCerts = null;
        configuration.FirstMessageHandlerSetup = handler =>
        {
            var sockets = (SocketsHttpHandler)handler;
            if (authorities is not null)
                sockets.SslOptions.CertificateChainPolicy = TrustOnly(authorities);
            sockets.ConnectTimeout = RequestTimeout.Max;
            // The election creates its own spans. HTTP tracing would add a trace for every renewal, and one that lasts
            // minutes for every watch.
            sockets.ActivityHeadersPropagator = null;
        };
        var configuredNamespace = string.IsNullOrEmpty(space) ? configuration.Namespace?.Trim() : space;
        Namespace = string.IsNullOrEmpty(configuredNamespace) ? "default" : configuredNamespace;
    }

    /// <summary>The namespace of the Leases.</summary>
    public string Namespace { get; }

    internal KubernetesClientConfiguration Configuration { get; }

    /// <summary>
    /// Reads the cluster configuration. In a pod, no arguments are needed: the pod's service account is used, and its
    /// token is reloaded when it is rotated.
    /// </summary>
    /// <param name="kubeconfig">
    /// The path of a kubeconfig file. Defaults to <c>KUBECONFIG</c>, then the service account of this pod, then
    /// <c>~/.kube/config</c>.
    /// </param>
    /// <param name="space">
    /// The namespace of the Leases. Defaults to that of the pod or of the kubeconfig, then to <c>default</c>.
    /// </param>
    /// <exception cref="ArgumentException">No configuration was found, or it cannot be read.</exception>
    public static KubernetesOptions Read(string? kubeconfig = null, string? space = null)
    {
        var kubeconfigVariable = Environment.GetEnvironmentVariable("KUBECONFIG") ?? "";
        try
        {
            var configuration = LoadConfiguration(kubeconfig, kubeconfigVariable);
            return new KubernetesOptions(configuration, space);
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            // Invalid files, YAML, certificates and addresses each throw a different exception type.
            throw new ArgumentException(
                $"no usable Kubernetes configuration was found ({UntrustedText.Line(exception.Message)}); " +
                $"{ConfigurationAdvice}",
                exception);
        }
    }

    private static KubernetesClientConfiguration LoadConfiguration(string? kubeconfig, string kubeconfigVariable)
    {
        if (kubeconfig is { Length: > 0 } && kubeconfig != kubeconfigVariable)
            return KubernetesClientConfiguration.BuildConfigFromConfigFile(kubeconfig);
        // KUBECONFIG can list several files, which must be merged.
        if (kubeconfigVariable.Length > 0)
            return KubernetesClientConfiguration.BuildDefaultConfig();
        if (KubernetesClientConfiguration.IsInCluster())
            return CreateInClusterConfiguration();
        return KubernetesClientConfiguration.BuildConfigFromConfigFile();
    }

    private static X509ChainPolicy TrustOnly(X509Certificate2Collection authorities)
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        policy.CustomTrustStore.AddRange(authorities);
        return policy;
    }

    private static KubernetesClientConfiguration CreateInClusterConfiguration()
    {
        var configuration = KubernetesClientConfiguration.InClusterConfig();
        // The client's default provider reloads the file once a minute by the wall clock, so it would keep using an
        // expired token if that clock were set back.
        configuration.TokenProvider = new ServiceAccountToken(ServiceAccountToken.PodTokenPath);
        return configuration;
    }

    /// <summary>Returns the server's address, without credentials, and the namespace.</summary>
    public override string ToString()
    {
        var server = Uri.TryCreate(Configuration.Host, UriKind.Absolute, out var uri) && uri.UserInfo.Length > 0
            ? KubernetesErrors.FormatAddress(uri)
            : Configuration.Host.TrimEnd('/');
        return $"{server}, namespace {Namespace}";
    }
}
