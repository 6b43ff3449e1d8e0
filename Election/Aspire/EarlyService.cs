using Microsoft.Extensions.Hosting;

namespace AspireElection.Resources;

/// <summary>
/// A background service that starts before Aspire's own hosted service. Aspire's service finishes starting only after
/// it has created all processes, which requires the servers they wait for to be healthy. A service that started after
/// it would miss all earlier events.
/// </summary>
internal abstract class EarlyService : BackgroundService, IHostedLifecycleService
{
    public Task StartingAsync(CancellationToken cancellationToken) => base.StartAsync(cancellationToken);

    /// <summary>Does nothing, because <see cref="StartingAsync"/> has already started the service.</summary>
    public sealed override Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public virtual Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
