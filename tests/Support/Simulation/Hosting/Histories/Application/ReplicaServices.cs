using AspireElection.Timing;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.Hosting.Histories;

/// <summary>Imitates Kestrel, which serves requests from its start until its stop has ended.</summary>
internal sealed class WebServer(HostProcess process, double stopTime) : IHostedService
{
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        await process.DelayAsync(0.05);
        process.OnListening();
    }

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        process.IsServerStopping = true;
        await process.Clock.PauseAsync(TimeSpan.FromSeconds(stopTime), cancellationToken);
        process.IsServerStopping = false;
    }
}

/// <summary>
/// An ordinary service whose <c>StopAsync</c> omits the base call. The host waits for it after the last
/// <c>StoppedAsync</c>, until its shutdown timeout.
/// </summary>
internal sealed class LingeringService(HostProcess process) : BackgroundService
{
    public override Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        process.Clock.PauseAsync(Timeout.InfiniteTimeSpan, stoppingToken);
}
