using AspireElection.Workers.Http;
using AspireElection.Workers.Settings;

namespace AspireElection.Workers.Output;

/// <summary>
/// Prints the worker's address, its election and the "Leader election started" line before any election event.
/// </summary>
internal sealed class StartupBanner(
    WorkerSettings settings,
    OwnAddress address,
    HttpWarmUp warmUp,
    EventText text,
    LineWriter lines,
    TimeProvider clock) : IHostedLifecycleService
{
    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public async Task StartedAsync(CancellationToken cancellationToken)
    {
        await warmUp.RunAsync(cancellationToken);
        lines.Write($"listening: {address.Url}");
        lines.Write($"election: {settings.LockName} on {settings.Store.Kind}");
        lines.Write(text.Started(clock.GetUtcNow()));
    }

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
