using System.Collections.Concurrent;
using System.Net.Sockets;
using AspireElection.Timing;

namespace AspireElection.Failover;

/// <summary>
/// Waits for one process on this machine to exit, on behalf of all local candidates that follow it. The kernel signals
/// the exit through a socket, so no thread blocks or polls in the meantime.
/// </summary>
internal sealed class ProcessExitWatch
{
    /// <summary>
    /// How long to wait for a process to exit after its liveness socket has closed, which the kernel does slightly
    /// earlier.
    /// </summary>
    private static readonly TimeSpan ExitTimeout = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(2);

    private static readonly ConcurrentDictionary<string, ProcessExitWatch> Watches = new(StringComparer.Ordinal);

    private readonly Lock _gate = new();
    private readonly HashSet<FailoverPolicy> _followers = [];
    private bool _isStarted;
    private bool _isCompleted;

    /// <summary>
    /// Notifies the follower when the process that owns the liveness socket exits. Does nothing if the exit cannot be
    /// observed.
    /// </summary>
    public static void Subscribe(string socketName, FailoverPolicy follower)
    {
        if (socketName == LivenessSocket.Name)
            return;
        while (!Watches.GetOrAdd(socketName, static _ => new ProcessExitWatch()).TryJoin(socketName, follower))
        {
            // The existing exit watch has just completed and left the dictionary, so the next iteration creates a new
            // one.
        }
    }

    /// <summary>Removes a follower that stops or now follows another process.</summary>
    public static void Unsubscribe(string socketName, FailoverPolicy follower)
    {
        if (!Watches.TryGetValue(socketName, out var watch))
            return;
        lock (watch._gate)
            watch._followers.Remove(follower);
    }

    /// <summary>
    /// Whether the process that owns the liveness socket has exited; false if unknown. Use it only for the election
    /// history, because a child process may still be working.
    /// </summary>
    public static bool HasExited(string socketName) =>
        socketName != LivenessSocket.Name && LivenessSocket.OwnerOf(socketName)?.HasExited() == true;

    private bool TryJoin(string socketName, FailoverPolicy follower)
    {
        lock (_gate)
        {
            if (_isCompleted)
                return false;
            _followers.Add(follower);
            if (!_isStarted)
                _ = DetachedTask.Start(() => RunAsync(socketName));
            _isStarted = true;
            return true;
        }
    }

    private async Task RunAsync(string socketName)
    {
        var hasExited = await WaitForExitAsync(socketName);
        Watches.TryRemove(socketName, out _);
        FailoverPolicy[] followers;
        lock (_gate)
        {
            _isCompleted = true;
            followers = hasExited ? [.. _followers] : [];
        }

        foreach (var follower in followers)
            follower.OnProcessExited(socketName);
    }

    /// <summary>
    /// Waits for the process that owns the liveness socket to exit. Returns false if the exit cannot be observed from
    /// this process.
    /// </summary>
    internal static async Task<bool> WaitForExitAsync(string socketName)
    {
        try
        {
            // Without a usable owner file, the leader's process runs on another machine, in another container or as
            // another user.
            if (LivenessSocket.OwnerOf(socketName) is not { } process)
                return false;
            await WaitForCloseAsync(socketName);
            // A live leader's socket may close too, so confirm that the process is gone.
            var clock = BootClock.Instance;
            for (var end = clock.After(ExitTimeout); !process.HasExited();)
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

    private static async Task WaitForCloseAsync(string socketName)
    {
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(LivenessSocket.EndPointOf(socketName));
            // No data is ever sent on the liveness socket, so the receive completes only when the socket closes.
            await socket.ReceiveAsync(new byte[1]);
        }
        catch (SocketException exception)
            when (exception.SocketErrorCode is SocketError.ConnectionRefused or SocketError.ConnectionReset)
        {
            // The liveness socket closed before or during the connection.
        }
    }
}
