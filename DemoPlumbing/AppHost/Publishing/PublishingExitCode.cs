using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.AppHost.Publishing;

/// <summary>Aspire logs a publishing failure, but then exits normally.</summary>
internal sealed class PublishingExitCode(IServiceProvider services) : IHostedLifecycleService
{
    public Task StartingAsync(CancellationToken cancellationToken)
    {
        var workers = services.GetServices<IHostedService>().OfType<BackgroundService>().ToList();
        AppDomain.CurrentDomain.ProcessExit += (_, _) =>
        {
            if (workers.Exists(worker => worker.ExecuteTask is { IsFaulted: true }))
                Environment.ExitCode = 1;
        };
        return Task.CompletedTask;
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
