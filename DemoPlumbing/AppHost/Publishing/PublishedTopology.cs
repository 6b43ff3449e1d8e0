using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.AppHost.Publishing;

/// <summary>
/// Prepares the declared topology for deployment. With <c>--store</c>, one named container per replica replaces the
/// projects, because a quorum needs stable names and the file store a volume. Nothing in those containers depends on
/// the publishing machine, and each gets only the settings that it needs.
/// </summary>
internal static class PublishedTopology
{
    /// <summary>The port on which the official .NET images listen.</summary>
    private const int HttpPort = 8080;

    public const string Http = "http";

    public static void PrepareToPublish(
        this IDistributedApplicationBuilder builder, DeclaredTopology declared, TopologyOptions options)
    {
        if (builder.Configuration["Publishing:Publisher"] == "manifest" &&
            string.IsNullOrEmpty(builder.Configuration["Pipeline:OutputPath"]))
            throw new DistributedApplicationException(
                "--output-path is required; specify the file to write, such as manifest.json");

        builder.Services.AddHostedService<PublishingExitCode>();
        declared.Redis.WithDataVolume("redis-data").WithDurableWrites();
        declared.Postgres.WithDataVolume("postgres-data");
        if (options.HasStore)
        {
            builder.ReplaceProjects(declared, options);
            return;
        }

        declared.Worker.WithoutKerberos();
        declared.Page.WithoutKerberos()
            .WithEnvironment("DASHBOARD_HOSTS", declared.Page.GetEndpoint(Http).Property(EndpointProperty.Host));
    }

    private static void ReplaceProjects(
        this IDistributedApplicationBuilder builder, DeclaredTopology declared, TopologyOptions options)
    {
        builder.Resources.Remove(declared.Worker.Resource);
        builder.Resources.Remove(declared.Page.Resource);
        var workers = Enumerable.Range(1, options.Replicas)
            .Select(number => builder.AddImage($"worker-{number}", "aspire-election-worker"))
            .ToList();
        var hosts = new ReferenceExpressionBuilder();
        foreach (var worker in workers)
        {
            var host = worker.GetEndpoint(Http).Property(EndpointProperty.Host);
            worker.WithEnvironment("NODE_ID", worker.Resource.Name).WithEnvironment("NODE_ADDRESS", host);
            worker.WithServer(declared.Redis).WithServer(declared.Postgres).WithoutKerberos();
            if (worker != workers[0]) hosts.AppendLiteral(",");
            hosts.Append($"{host}");
        }

        var dashboard = builder.AddImage("dashboard", "aspire-election-dashboard").WithExternalHttpEndpoints();
        dashboard
            .WithEnvironment("DASHBOARD_HOSTS", dashboard.GetEndpoint(Http).Property(EndpointProperty.Host))
            .WithEnvironment("DASHBOARD_WORKER_HOSTS", hosts.Build());

        var configureStore = builder.AddPublishedStore(declared, options.Store, workers);
        foreach (var container in workers.Append(dashboard)) configureStore(
            container.WithEnvironment("ELECTION_STORE", options.Store));
    }

    private static IResourceBuilder<ContainerResource> AddImage(
        this IDistributedApplicationBuilder builder, string name, string image) =>
        builder.AddContainer(name, image).WithHttpEndpoint(port: HttpPort, targetPort: HttpPort, name: Http);
}
