namespace AspireElection.AppHost;

/// <summary>An etcd container. Aspire has no built-in resource for etcd.</summary>
internal sealed class EtcdContainer(string name) : ContainerResource(name), IResourceWithConnectionString
{
    public const string Endpoint = "http";

    public const string Program = "/usr/local/bin/etcd";

    /// <summary>The client URL, which the workers' etcd store uses as its connection string.</summary>
    public ReferenceExpression ConnectionStringExpression =>
        ReferenceExpression.Create($"http://{this.GetEndpoint(Endpoint).Property(EndpointProperty.HostAndPort)}");
}

internal static class EtcdContainerExtensions
{
    private const int ClientPort = 2379;

    public static IResourceBuilder<EtcdContainer> AddEtcdContainer(this IDistributedApplicationBuilder builder) =>
        builder
            .AddResource(new EtcdContainer("etcd"))
            .WithImage("quay.io/coreos/etcd", "v3.5.21")
            .WithHttpEndpoint(targetPort: ClientPort, name: EtcdContainer.Endpoint)
            .WithHttpHealthCheck("/health", endpointName: EtcdContainer.Endpoint)
            // Inside the container, etcd must listen on all interfaces. Only the endpoint's port is exposed outside.
            .WithArgs(
                EtcdContainer.Program, "--listen-client-urls", $"http://0.0.0.0:{ClientPort}",
                "--advertise-client-urls", $"http://127.0.0.1:{ClientPort}",
                "--auto-compaction-mode", "periodic", "--auto-compaction-retention", "1h");
}
