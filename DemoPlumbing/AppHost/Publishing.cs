using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.AppHost;

/// <summary>Adds what a deployment of the declared topology needs.</summary>
internal static class Publishing
{
    public static void PrepareToPublish(
        this IDistributedApplicationBuilder builder,
        IResourceBuilder<DotnetProjectResource> worker,
        IResourceBuilder<DotnetProjectResource> page)
    {
        if (builder.Configuration["Publishing:Publisher"] == "manifest" &&
            string.IsNullOrEmpty(builder.Configuration["Pipeline:OutputPath"]))
            throw new DistributedApplicationException(
                "--output-path is required; specify the file to write, such as manifest.json");

        foreach (var redis in builder.Resources.OfType<RedisResource>().Select(builder.CreateResourceBuilder))
        {
            if (!HasMountAt(redis.Resource, "/data"))
                redis.WithDataVolume($"{redis.Resource.Name}-data");

            // If Redis lost a lease in a restart, it would grant that lease a second time. Aspire starts Redis through
            // a shell, so the last argument is its whole command line.
            redis.WithArgs(context => context.Args[^1] += " --appendonly yes --appendfsync always");
        }

        foreach (var postgres in builder.Resources.OfType<PostgresServerResource>())
        {
            if (!HasMountAt(postgres, "/var/lib/postgresql"))
                builder.CreateResourceBuilder(postgres).WithDataVolume($"{postgres.Name}-data");
        }

        // The .NET images have no Kerberos library, and Npgsql's attempt to load it prints an error.
        worker.WithDefault("PGGSSENCMODE", "disable");
        page.WithDefault("PGGSSENCMODE", "disable")
            .WithDefault("DASHBOARD_HOSTS", page.GetEndpoint("http").Property(EndpointProperty.Host));
        builder.OnBeforePublish((publishing, _) =>
        {
            SetExitCodeAfterFailure(publishing.Services);
            return Task.CompletedTask;
        });
    }

    private static bool HasMountAt(IResource server, string folder) => server.Annotations
        .OfType<ContainerMountAnnotation>().Any(mount => mount.Target.StartsWith(folder, StringComparison.Ordinal));

    /// <summary>Aspire logs a publishing failure, but then exits normally.</summary>
    private static void SetExitCodeAfterFailure(IServiceProvider services)
    {
        var workers = services.GetServices<IHostedService>().OfType<BackgroundService>().ToList();
        AppDomain.CurrentDomain.ProcessExit += (_, _) =>
        {
            if (workers.Exists(worker => worker.ExecuteTask is { IsFaulted: true }))
                Environment.ExitCode = 1;
        };
    }
}
