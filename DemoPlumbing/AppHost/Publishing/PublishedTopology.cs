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
        foreach (var server in declared.Containers)
            builder.PersistData(server);

        if (options.HasStore)
        {
            builder.ReplaceProjects(declared, options);
            return;
        }

        var connections = declared.FindConnections();
        foreach (var server in connections.Values)
            declared.Worker.WithServer(server);

        declared.Worker.WithoutKerberos().WithEnvironment("ELECTION_STORE", options.Store);
        declared.Page.WithoutKerberos().WithEnvironment("ELECTION_STORE", options.Store)
            .WithServer(connections[options.Store])
            .WithEnvironment("DASHBOARD_HOSTS", declared.Page.GetEndpoint(Http).Property(EndpointProperty.Host));
    }

    /// <summary>Adds a data volume, unless <c>AppHost.cs</c> already mounts something at its path.</summary>
    private static void PersistData(this IDistributedApplicationBuilder builder, IResource server)
    {
        var declaredMounts = server.Annotations.OfType<ContainerMountAnnotation>().ToList();
        if (server is RedisResource redis)
            builder.CreateResourceBuilder(redis).WithDataVolume($"{server.Name}-data").WithDurableWrites();
        else if (server is PostgresServerResource postgres)
            builder.CreateResourceBuilder(postgres).WithDataVolume($"{server.Name}-data");

        // Only Aspire knows the path, which depends on the version of the image.
        var added = server.Annotations.OfType<ContainerMountAnnotation>().Except(declaredMounts).ToList();
        foreach (var duplicate in added.IntersectBy(declaredMounts.Select(m => m.Target), m => m.Target))
            server.Annotations.Remove(duplicate);
    }

    private static void ReplaceProjects(
        this IDistributedApplicationBuilder builder, DeclaredTopology declared, TopologyOptions options)
    {
        Console.WriteLine(
            "--store publishes containers in place of the projects, without the variables that AppHost.cs sets");
        builder.Resources.Remove(declared.Worker.Resource);
        builder.Resources.Remove(declared.Page.Resource);
        var workers = Enumerable.Range(1, options.Replicas)
            .Select(number => builder.AddImage($"{declared.Worker.Resource.Name}-{number}", "aspire-election-worker"))
            .ToList();
        var hosts = new ReferenceExpressionBuilder();
        foreach (var worker in workers)
        {
            var host = worker.GetEndpoint(Http).Property(EndpointProperty.Host);
            worker.WithEnvironment("NODE_ID", worker.Resource.Name).WithEnvironment("NODE_ADDRESS", host);
            foreach (var server in declared.FindConnections().Values)
                worker.WithServer(server);

            worker.WithoutKerberos();
            if (worker != workers[0]) hosts.AppendLiteral(",");
            hosts.Append($"{host}");
        }

        var dashboard = builder.AddImage(declared.Page.Resource.Name, "aspire-election-dashboard");
        dashboard.WithExternalHttpEndpoints()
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
