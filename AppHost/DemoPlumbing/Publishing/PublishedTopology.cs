using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.AppHost.Publishing;

/// <summary>
/// The topology for deployment: the store's server, one named container per replica, and the election page. Nothing in
/// it depends on the publishing machine, and each container gets only the settings that it needs.
/// </summary>
internal static class PublishedTopology
{
    /// <summary>The port on which the official .NET images listen.</summary>
    private const int HttpPort = 8080;

    public const string Http = "http";

    /// <summary>Writes the deployment topology to the output path that the command line specifies.</summary>
    /// <returns>The exit code.</returns>
    public static async Task<int> PublishAsync(this IDistributedApplicationBuilder builder, TopologyOptions options)
    {
        if (builder.Configuration["Publishing:Publisher"] == "manifest" &&
            string.IsNullOrEmpty(builder.Configuration["Pipeline:OutputPath"]))
            throw new DistributedApplicationException(
                "--output-path is required; specify the file to write, such as manifest.json");
        builder.AddPublishedTopology(options);
        await using var app = builder.Build();
        await app.RunAsync();
        // Aspire logs a publishing failure but then exits normally.
        return app.Services.GetServices<IHostedService>().OfType<BackgroundService>()
            .Any(s => s.ExecuteTask is { IsFaulted: true })
            ? 1
            : 0;
    }

    private static void AddPublishedTopology(this IDistributedApplicationBuilder builder, TopologyOptions options)
    {
        var workers = Enumerable.Range(1, options.Replicas)
            .Select(number => builder.AddImage($"worker-{number}", "aspire-election-worker"))
            .ToList();
        var hosts = new ReferenceExpressionBuilder();
        foreach (var worker in workers)
        {
            var host = worker.GetEndpoint(Http).Property(EndpointProperty.Host);
            worker.WithEnvironment("NODE_ID", worker.Resource.Name).WithEnvironment("NODE_ADDRESS", host);
            if (worker != workers[0]) hosts.AppendLiteral(",");
            hosts.Append($"{host}");
        }

        var dashboard = builder.AddImage("dashboard", "aspire-election-dashboard").WithExternalHttpEndpoints();
        dashboard
            .WithEnvironment("DASHBOARD_HOSTS", dashboard.GetEndpoint(Http).Property(EndpointProperty.Host))
            .WithEnvironment("DASHBOARD_WORKER_HOSTS", hosts.Build());

        var configureStore = builder.AddPublishedStore(options.Store, workers);
        foreach (var container in workers.Append(dashboard)) configureStore(
            container.WithEnvironment("ELECTION_STORE", options.Store));
    }

    private static IResourceBuilder<ContainerResource> AddImage(
        this IDistributedApplicationBuilder builder, string name, string image) =>
        builder.AddContainer(name, image).WithHttpEndpoint(port: HttpPort, targetPort: HttpPort, name: Http);
}
