using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AspireElection.AppHost;

/// <summary>Reports why the workers cannot start: a failed build, or a server that is not healthy.</summary>
internal sealed class StartupFailures(IServiceProvider services, Links links) : ResourceWatcher(services)
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(60);

    protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.WhenAll(
        [
            ReportFailedBuildAsync(stoppingToken),
            .. ServersOf(links.WorkerResource).Select(server => ReportUnhealthyAsync(server, stoppingToken)),
        ]);

    private async Task ReportFailedBuildAsync(CancellationToken stopping)
    {
        var build = await Notifications.WaitForResourceAsync(
            BuildResource, change => HasEnded(change) && change.Snapshot.ExitCode is not null, stopping);
        if (build.Snapshot.ExitCode == 0 || Lifetime.ApplicationStopping.IsCancellationRequested)
            return;

        // Aspire has logged the compiler's errors when it gives up on the workers.
        await Notifications.WaitForResourceAsync(links.WorkerResource.Name, HasEnded, stopping);
        Console.Error.WriteLine("The build of the projects failed. Fix the errors above, and start again");
        Environment.ExitCode = 1;
        Lifetime.StopApplication();
    }

    private async Task ReportUnhealthyAsync(IResource server, CancellationToken stopping)
    {
        Task settled = Notifications.WaitForResourceAsync(
            server.Name, change => change.Snapshot.HealthStatus == HealthStatus.Healthy || HasEnded(change), stopping);
        await settled.WaitAsync(s_timeout, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var snapshot = Notifications.TryGetCurrentState(server.Name, out var current) ? current.Snapshot : null;
        if (snapshot?.HealthStatus == HealthStatus.Healthy || Lifetime.ApplicationStopping.IsCancellationRequested)
            return;

        var state = snapshot?.State?.Text ?? "not started";
        links.Print();
        Console.WriteLine(
            $"{server.Name}: not healthy, and the workers are waiting for it ({state}); " +
            "its console log is in the Aspire dashboard. To run without it, use --store file");
    }
}
