using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace AspireElection.Resources;

/// <summary>
/// Restarts a replica whose election has ended its process, as a production platform would. Aspire restarts nothing.
/// </summary>
internal sealed partial class ReplicaRestarts(
    ResourceNotificationService notifications,
    ResourceCommandService commands,
    ResourceLoggerService loggers,
    TimeProvider clock)
{
    private static readonly TimeSpan FirstDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(30);

    /// <summary>A replica that has run for this long is not in a loop of restarts.</summary>
    private static readonly TimeSpan StableTime = TimeSpan.FromMinutes(1);

    /// <summary>A process that outlasts its shutdown by this much is held by a debugger, or ignores the stop.</summary>
    private static readonly TimeSpan MaxTimeToExit = TimeSpan.FromMinutes(5);

    private readonly ConcurrentDictionary<string, (long At, TimeSpan Delay)> _lastRestarts = new();

    /// <summary>Waits until the process of a replica has exited, and starts another.</summary>
    public async Task RestartAfterExitAsync(string replica, CancellationToken stopping)
    {
        using var timeout = new CancellationTokenSource(MaxTimeToExit, clock);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, stopping);
        try
        {
            await notifications.WatchAsync(limit.Token)
                .FirstAsync(change => change.ResourceId == replica && HasExited(change), limit.Token);
            var delay = ChooseDelay(replica);
            var logger = loggers.GetLogger(replica);
            LogRestart(logger, replica, delay.TotalSeconds);
            await Task.Delay(delay, clock, stopping);
            _lastRestarts[replica] = (clock.GetTimestamp(), delay);
            // The user may have started it meanwhile. Aspire logs a start that fails.
            if (notifications.TryGetCurrentState(replica, out var current) && HasExited(current))
                await commands.ExecuteCommandAsync(replica, KnownResourceCommands.StartCommand, stopping);
        }
        catch (Exception) when (limit.IsCancellationRequested)
        {
            // The AppHost is stopping, or the process has not exited.
        }
    }

    private static bool HasExited(ResourceEvent replica) =>
        KnownResourceStates.TerminalStates.Contains(replica.Snapshot.State?.Text);

    private TimeSpan ChooseDelay(string replica)
    {
        if (!_lastRestarts.TryGetValue(replica, out var last) || clock.GetElapsedTime(last.At) >= StableTime)
            return FirstDelay;

        return last.Delay * 2 < MaxDelay ? last.Delay * 2 : MaxDelay;
    }

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "The election has ended the process of {Replica}, so WithElection restarts it in {Seconds} s")]
    private static partial void LogRestart(ILogger logger, string replica, double seconds);
}
