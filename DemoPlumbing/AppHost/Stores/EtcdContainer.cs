namespace AspireElection.AppHost;

/// <summary>An etcd container. Aspire has no built-in resource for etcd.</summary>
internal sealed class EtcdContainer(string name) : ContainerResource(name), IResourceWithConnectionString
{
    public const string Image = "quay.io/coreos/etcd", Tag = "v3.5.21";

    /// <summary>The image has no entry point.</summary>
    public const string Program = "/usr/local/bin/etcd";

    public ReferenceExpression ConnectionStringExpression =>
        ReferenceExpression.Create($"http://{this.GetEndpoint("http").Property(EndpointProperty.HostAndPort)}");
}

internal static class EtcdContainerExtensions
{
    public static IResourceBuilder<EtcdContainer> AddEtcd(this IDistributedApplicationBuilder builder, string name)
    {
        var etcd = builder.AddResource(new EtcdContainer(name))
            .WithImage(EtcdContainer.Image, EtcdContainer.Tag)
            .WithHttpEndpoint(targetPort: 2379).WithHttpHealthCheck("/health")
            // Inside the container, etcd must listen on all interfaces. Only the endpoint's port is exposed outside.
            .WithArgs(EtcdContainer.Program, "--listen-client-urls", "http://0.0.0.0:2379", "--data-dir", "/etcd-data")
            .WithArgs("--auto-compaction-mode", "periodic", "--auto-compaction-retention", "1h");
        return builder.ExecutionContext.IsPublishMode
            ? etcd.WithArgs("--advertise-client-urls", etcd.GetEndpoint("http"))
                .WithVolume($"{name}-data", "/etcd-data")
            : etcd.WithArgs("--advertise-client-urls", "http://127.0.0.1:2379");
    }
}
