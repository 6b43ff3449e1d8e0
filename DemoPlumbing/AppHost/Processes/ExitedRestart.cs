using System.Collections.Concurrent;
using AspireElection.DemoPlumbing.AppHost;
using AspireElection.Resources;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace AspireElection.AppHost;

/// <summary>
/// Restarts a replica five seconds after it exits. A replica that was stopped deliberately stays stopped.
/// </summary>
internal sealed partial class ExitedRestart(
    IResource resource,
    ResourceNotificationService notifications,
    ResourceCommandService commands,
    IHostApplicationLifetime lifetime,
    TimeProvider clock,
    ILogger<ExitedRestart> logger) : EarlyService
{
    private static readonly TimeSpan s_delay = TimeSpan.FromSeconds(5);

    /// <summary>How long a shutdown waits for a restart, which may itself be waiting for a stopped server.</summary>
    private static readonly TimeSpan s_shutdownLimit = TimeSpan.FromSeconds(10);

    /// <summary>Stops before Aspire does, because it logs a stack trace for a start that is interrupted.</summary>
    public override Task StoppingAsync(CancellationToken cancellationToken) => StopAsync(cancellationToken);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var restarts = new List<Task>();
        try
        {
            await WatchAsync(restarts, stoppingToken);
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            await Task.WhenAll(restarts).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task WatchAsync(List<Task> restarts, CancellationToken stoppingToken)
    {
        var lastStates = new ConcurrentDictionary<string, (string State, int Changes)>();
        await foreach (var change in notifications.WatchAsync(stoppingToken))
        {
            if (change.Resource != resource || change.Snapshot.State?.Text is not { } state) continue;
            var previous = lastStates.GetValueOrDefault(change.ResourceId);
            if (previous.State == state) continue;
            var changes = previous.Changes + 1;
            lastStates[change.ResourceId] = (state, changes);

            // Restart a replica only when it leaves the running or starting state, so that several terminal states
            // after one exit cause one restart.
            if (KnownResourceStates.TerminalStates.Contains(state)
                && (previous.State == KnownResourceStates.Running || previous.State == KnownResourceStates.Starting))
            {
                restarts.RemoveAll(r => r.IsCompleted);
                // Any state change during the restart delay, such as a manual start or stop, cancels the restart.
                restarts.Add(RestartAsync(
                    change.ResourceId,
                    change.Snapshot.ExitCode,
                    () => lastStates[change.ResourceId].Changes == changes,
                    stoppingToken));
            }
        }
    }

    private async Task RestartAsync(
        string replica, int? exitCode, Func<bool> stillExited, CancellationToken stoppingToken)
    {
        // A stop during the start ends the replicas, but not this service.
        if (lifetime.ApplicationStopping.IsCancellationRequested) return;

        var line = $"{replica} exited with code {exitCode}; restarting it in {s_delay.TotalSeconds} s";
        if (exitCode == Demo.InvalidSettingsExitCode)
            line += ". Its settings are invalid; for the reason, see its console log in the Aspire dashboard";

        Console.WriteLine(line);
        await Task.Delay(s_delay, clock, stoppingToken);
        if (!stillExited()) return;
        using var limit = new CancellationTokenSource(Timeout.InfiniteTimeSpan, clock);
        using var onStopping = stoppingToken.Register(() => limit.CancelAfter(s_shutdownLimit));
        var result = await commands.ExecuteCommandAsync(replica, KnownResourceCommands.StartCommand, limit.Token);
        if (!result.Success && !stoppingToken.IsCancellationRequested) LogNotStarted(replica, result.Message);
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "Failed to restart {Replica}: {Reason}")]
    private partial void LogNotStarted(string replica, string? reason);
}

internal static class ExitedRestartExtensions
{
    public static void RestartOnExit(
        this IDistributedApplicationBuilder builder, IResourceBuilder<IResource> resource) =>
        builder.Services.AddHostedService(services => ActivatorUtilities.CreateInstance<ExitedRestart>(
            services, resource.Resource, TimeProvider.System));
}
