using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.AppHost;

/// <summary>
/// Restarts a worker five seconds after it exits, unless it was stopped deliberately. If a worker or the election page
/// rejects its settings, prints its errors instead.
/// </summary>
internal sealed class ExitedProcesses(IServiceProvider services, Links links) : ResourceWatcher(services)
{
    private static readonly TimeSpan s_delay = TimeSpan.FromSeconds(5);

    /// <summary>How long a shutdown waits for a restart, which may itself be waiting for a stopped server.</summary>
    private static readonly TimeSpan s_shutdownLimit = TimeSpan.FromSeconds(10);

    private readonly ResourceCommandService _commands = services.GetRequiredService<ResourceCommandService>();
    private readonly ResourceLoggerService _logs = services.GetRequiredService<ResourceLoggerService>();

    /// <summary>The event with which each process has entered its current state.</summary>
    private readonly ConcurrentDictionary<string, ResourceEvent> _entered = [];

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var reactions = new List<Task>();
        try
        {
            await foreach (var change in Notifications.WatchAsync(stoppingToken).Where(IsNewExit))
            {
                reactions.RemoveAll(reaction => reaction.IsCompleted);
                if (change.Snapshot.ExitCode == DemoSupport.InvalidSettingsExitCode)
                    reactions.Add(PrintErrorsAsync(change.ResourceId));
                else if (change.Resource == links.WorkerResource)
                    reactions.Add(RestartAsync(change, stoppingToken));
            }
        }
        finally
        {
            // Aspire logs a stack trace if its shutdown interrupts a start.
            await Task.WhenAll(reactions).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>An exit can have several terminal states. A deliberate stop has the state Stopping first.</summary>
    private bool IsNewExit(ResourceEvent change)
    {
        var previous = _entered.GetValueOrDefault(change.ResourceId)?.Snapshot.State?.Text;
        var isDemoProject = change.Resource == links.WorkerResource || change.Resource == links.PageResource;
        if (!isDemoProject || previous == change.Snapshot.State?.Text)
            return false;

        _entered[change.ResourceId] = change;
        var wasActive = previous == KnownResourceStates.Running || previous == KnownResourceStates.Starting;
        var hasExited = HasEnded(change) && change.Snapshot.State?.Text != KnownResourceStates.FailedToStart;
        // A stop during the start ends the replicas, but not this service.
        return wasActive && hasExited && !Lifetime.ApplicationStopping.IsCancellationRequested;
    }

    private async Task PrintErrorsAsync(string process)
    {
        var lines = await _logs.GetAllAsync(process).SelectMany(batch => batch).ToListAsync();
        // Each line begins with a timestamp.
        var errors = lines.Where(line => line.IsErrorMessage).Select(line => $"  {line.Content.Split(' ', 2)[^1]}");
        links.Print();
        Console.WriteLine(string.Join(
            Environment.NewLine,
            [$"{process} exited with code 2, because its settings are invalid:", .. errors.Distinct()]));
    }

    private async Task RestartAsync(ResourceEvent exit, CancellationToken stopping)
    {
        var replica = exit.ResourceId;
        Console.WriteLine($"{replica} exited with code {exit.Snapshot.ExitCode}; restarting it in {s_delay.Seconds} s");
        await Task.Delay(s_delay, stopping);
        // Any change of state, such as a manual start or stop, cancels the restart.
        if (_entered[replica] != exit)
            return;

        using var limit = new CancellationTokenSource();
        using var onStopping = stopping.Register(() => limit.CancelAfter(s_shutdownLimit));
        var result = await _commands.ExecuteCommandAsync(replica, KnownResourceCommands.StartCommand, limit.Token);
        if (!result.Success && !stopping.IsCancellationRequested)
            Console.WriteLine($"Failed to restart {replica}: {result.Message}");
    }
}
