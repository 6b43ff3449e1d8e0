using AspireElection.Resources;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AspireElection.AppHost;

/// <summary>Prints an error if a server that the workers wait for exits or is not healthy within 60 seconds.</summary>
internal sealed class ServerStartupMonitor(IResource server, ResourceNotificationService notifications) : EarlyService
{
    private static readonly TimeSpan s_startupTimeout = TimeSpan.FromSeconds(60);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken);
        timeout.CancelAfter(s_startupTimeout);
        CustomResourceSnapshot? snapshot = null;
        try
        {
            await foreach (var change in notifications.WatchAsync(timeout.Token))
            {
                if (change.Resource != server) continue;
                snapshot = change.Snapshot;
                if (snapshot.HealthStatus == HealthStatus.Healthy) return;
                if (KnownResourceStates.TerminalStates.Contains(snapshot.State?.Text)) break;
            }
        }
        catch (OperationCanceledException) when (!stoppingToken.IsCancellationRequested)
        {
            // The server's startup timeout elapsed. The unhealthy server is reported below.
        }

        var reason = snapshot?.HealthReports.FirstOrDefault(r => r.Status != HealthStatus.Healthy)
            ?.Description?.ReplaceLineEndings(" ");
        var state = string.Join(
            ", ", new[] { snapshot?.State?.Text ?? "not started", reason }.Where(text => !string.IsNullOrEmpty(text)));
        Console.WriteLine(
            $"{server.Name}: not healthy, and the workers are waiting for it ({state}); " +
            "its console log is in the Aspire dashboard. To run without it, use --store file");
    }
}

internal static class ServerStartupMonitorExtensions
{
    public static void ReportUnhealthyServers(this IDistributedApplicationBuilder builder)
    {
        foreach (var server in builder.Resources.Where(resource => DeclaredTopology.KindOf(resource) is not null))
        {
            // AddHostedService would ignore a second service of the same type.
            builder.Services.AddSingleton<Microsoft.Extensions.Hosting.IHostedService>(services =>
                ActivatorUtilities.CreateInstance<ServerStartupMonitor>(services, server));
        }
    }
}
