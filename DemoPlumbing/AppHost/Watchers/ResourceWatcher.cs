using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.AppHost;

/// <summary>
/// Observes the resources from before Aspire starts them until it begins to stop them. An ordinary hosted service would
/// start only after Aspire has built the projects and their servers are healthy.
/// </summary>
internal abstract class ResourceWatcher(IServiceProvider services) : BackgroundService, IHostedLifecycleService
{
    /// <summary>The name of the hidden resource with which Aspire builds the projects.</summary>
    protected const string BuildResource = "__dotnet-project-build";

    protected ResourceNotificationService Notifications { get; } =
        services.GetRequiredService<ResourceNotificationService>();

    protected IHostApplicationLifetime Lifetime { get; } = services.GetRequiredService<IHostApplicationLifetime>();

    public Task StartingAsync(CancellationToken cancellationToken) => base.StartAsync(cancellationToken);

    public sealed override Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => StopAsync(cancellationToken);

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    protected static bool HasEnded(ResourceEvent change) =>
        KnownResourceStates.TerminalStates.Contains(change.Snapshot.State?.Text);

    /// <summary>Lists the containers and processes that a project waits for.</summary>
    protected static IEnumerable<IResource> ServersOf(IResource project) => project.Annotations.OfType<WaitAnnotation>()
        .Select(wait => wait.Resource)
        .Where(resource => resource is ContainerResource or LocalServerResource)
        .Distinct();
}
