using System.Collections.Concurrent;
using System.Net.Sockets;
using AspireElection.Timing;

namespace AspireElection.Neighbours;

/// <summary>
/// Waits for one process on this machine to exit, on behalf of all local candidates that follow it. The kernel signals
/// the exit through a socket, so no thread blocks or polls in the meantime.
/// </summary>
internal sealed class DeathWatch
{
    /// <summary>
    /// How long to wait for the exit after the socket has closed, which the kernel does slightly earlier.
    /// </summary>
    private static readonly TimeSpan Ending = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(2);

    private static readonly ConcurrentDictionary<string, DeathWatch> Watches = new(StringComparer.Ordinal);

    private readonly Lock _gate = new();
    private readonly HashSet<FailoverPolicy> _followers = [];
    private bool _hasBegun;
    private bool _hasEnded;

    /// <summary>
    /// Notifies the follower when the socket's owner exits. Does nothing if the exit cannot be observed.
    /// </summary>
    public static void Follow(string life, FailoverPolicy follower)
    {
        if (life == LifeSocket.Name)
            return;
        while (!Watches.GetOrAdd(life, static _ => new DeathWatch()).TryJoin(life, follower))
        {
            // That watch has just completed and left the dictionary, so the next iteration creates a new one.
        }
    }

    /// <summary>Removes a follower that stops or now follows another process.</summary>
    public static void Leave(string life, FailoverPolicy follower)
    {
        if (!Watches.TryGetValue(life, out var watch))
            return;
        lock (watch._gate)
            watch._followers.Remove(follower);
    }

    /// <summary>
    /// Whether the socket's owner has exited; false if unknown. Only for the history, because a child of it may still
    /// be working.
    /// </summary>
    public static bool IsGone(string life) => life != LifeSocket.Name && LifeSocket.OwnerOf(life)?.IsGone() == true;

    private bool TryJoin(string life, FailoverPolicy follower)
    {
        lock (_gate)
        {
            if (_hasEnded)
                return false;
            _followers.Add(follower);
            if (!_hasBegun)
                _ = Apart.Start(() => RunAsync(life));
            _hasBegun = true;
            return true;
        }
    }

    private async Task RunAsync(string life)
    {
        var died = await HasEndedAsync(life);
        Watches.TryRemove(life, out _);
        FailoverPolicy[] followers;
        lock (_gate)
        {
            _hasEnded = true;
            followers = died ? [.. _followers] : [];
        }

        foreach (var follower in followers)
            follower.OnProcessExited(life);
    }

    /// <summary>
    /// Waits for the socket's owner to exit. Returns false if that cannot be observed from this process.
    /// </summary>
    internal static async Task<bool> HasEndedAsync(string life)
    {
        try
        {
            // The process runs on another machine, in another container or as another user.
            if (LifeSocket.OwnerOf(life) is not { } process)
                return false;
            await SocketClosesAsync(life);
            // A live leader's socket may close too, so confirm that the process is gone.
            var clock = BootClock.Instance;
            for (var end = clock.After(Ending); !process.IsGone();)
            {
                if (clock.GetTimestamp() >= end)
                    return false;
                await Task.Delay(Look, clock);
            }

            return true;
        }
        catch (Exception exception) when (exception is SocketException or IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private static async Task SocketClosesAsync(string life)
    {
        using var line = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await line.ConnectAsync(LifeSocket.At(life));
            // No data is ever sent, so this completes when the socket closes.
            await line.ReceiveAsync(new byte[1]);
        }
        catch (SocketException ended) when (ended.SocketErrorCode is SocketError.ConnectionRefused or SocketError.ConnectionReset)
        {
            // The socket closed before or during the connection.
        }
    }
}
