using System.Collections.Concurrent;
using System.Net.Sockets;
using AspireElection.Timing;

namespace AspireElection.Failover;

/// <summary>
/// Waits for one process on this machine to exit, on behalf of all local candidates that follow it. The kernel signals
/// the exit through its liveness channel, so no thread blocks or polls in the meantime.
/// </summary>
internal sealed class ProcessExitWatch
{
    /// <summary>
    /// How long to wait for a process to exit after its liveness channel has closed, which the kernel does slightly
    /// earlier.
    /// </summary>
    private static readonly TimeSpan ExitTimeout = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(2);

    private static readonly ConcurrentDictionary<string, ProcessExitWatch> Watches = new(StringComparer.Ordinal);

    private readonly Lock _gate = new();
    private readonly HashSet<FailoverPolicy> _followers = [];
    private bool _isStarted;
    private bool _isCompleted;

    /// <summary>The switch lets tests run the mechanism of macOS on Linux.</summary>
    public static ILivenessChannel Channel { get; } =
        OperatingSystem.IsLinux() && !(AppContext.TryGetSwitch("AspireElection.LivenessPipe", out var isOn) && isOn)
            ? new LivenessSocket()
            : new LivenessPipe();

    /// <summary>
    /// Notifies the follower when the process that owns the liveness channel exits. Does nothing if the exit cannot be
    /// observed.
    /// </summary>
    public static void Subscribe(string channelName, FailoverPolicy follower)
    {
        if (channelName == Channel.OwnName)
            return;
        while (!Watches.GetOrAdd(channelName, static _ => new ProcessExitWatch()).TryJoin(channelName, follower))
        {
            // The existing exit watch has just completed and left the dictionary, so the next iteration creates a new
            // one.
        }
    }

    /// <summary>Removes a follower that stops or now follows another process.</summary>
    public static void Unsubscribe(string channelName, FailoverPolicy follower)
    {
        if (!Watches.TryGetValue(channelName, out var watch))
            return;
        lock (watch._gate)
            watch._followers.Remove(follower);
    }

    /// <summary>
    /// Whether the process that owns the liveness channel has exited; false if unknown. Use it only for the election
    /// history, because a child process may still be working.
    /// </summary>
    public static bool HasExited(string channelName) =>
        channelName != Channel.OwnName && Channel.HasExited(channelName);

    private bool TryJoin(string channelName, FailoverPolicy follower)
    {
        lock (_gate)
        {
            if (_isCompleted)
                return false;
            _followers.Add(follower);
            if (!_isStarted)
                _ = DetachedTask.Start(() => RunAsync(channelName));
            _isStarted = true;
            return true;
        }
    }

    private async Task RunAsync(string channelName)
    {
        var hasExited = await WaitForExitAsync(channelName);
        Watches.TryRemove(channelName, out _);
        FailoverPolicy[] followers;
        lock (_gate)
        {
            _isCompleted = true;
            followers = hasExited ? [.. _followers] : [];
        }

        foreach (var follower in followers)
            follower.OnProcessExited(channelName);
    }

    /// <summary>
    /// Waits for the process that owns the liveness channel to exit. Returns false if the exit cannot be observed from
    /// this process.
    /// </summary>
    internal static async Task<bool> WaitForExitAsync(string channelName, ILivenessChannel? channel = null)
    {
        channel ??= Channel;
        try
        {
            if (await channel.WaitForCloseAsync(channelName) is not { } hasExited)
                return false;
            // A live leader's channel may close too, so confirm that the process is gone.
            var clock = BootClock.Instance;
            for (var end = clock.After(ExitTimeout); !hasExited();)
            {
                if (clock.GetTimestamp() >= end)
                    return false;
                await Task.Delay(PollInterval, clock);
            }

            return true;
        }
        catch (Exception exception) when (exception is SocketException or IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
