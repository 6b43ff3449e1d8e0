using System.Collections.Concurrent;
using System.Net.Sockets;
using AspireElection.Timing;

namespace AspireElection.Neighbours;

/// <summary>
/// Waits for the end of one process of this machine, for all candidates of this one that follow it. The kernel tells of it: nothing polls, and
/// no thread waits.
/// </summary>
internal sealed class DeathWatch
{
    /// <summary>The kernel closes a process's sockets shortly before it is gone.</summary>
    private static readonly TimeSpan Ending = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(2);

    private static readonly ConcurrentDictionary<string, DeathWatch> Watches = new(StringComparer.Ordinal);

    private readonly Lock _gate = new();
    private readonly HashSet<FailoverPolicy> _followers = [];
    private bool _hasBegun;
    private bool _hasEnded;

    /// <summary>Tells a candidate when the process with this socket has ended. Where that cannot be known, nothing is told.</summary>
    public static void Follow(string life, FailoverPolicy follower)
    {
        if (life == LifeSocket.Name)
            return;
        while (!Watches.GetOrAdd(life, static _ => new DeathWatch()).TryJoin(life, follower))
        {
            // It ended in this very moment, and is taken off the list before.
        }
    }

    /// <summary>The candidate is stopped, or follows another process.</summary>
    public static void Leave(string life, FailoverPolicy follower)
    {
        if (!Watches.TryGetValue(life, out var watch))
            return;
        lock (watch._gate)
            watch._followers.Remove(follower);
    }

    /// <summary>Whether the process with this socket is gone now; false in doubt. For the history alone: a child of it may work on.</summary>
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

    /// <summary>Waits for the end of the process with this socket. False: that cannot be seen from here, or no more.</summary>
    internal static async Task<bool> HasEndedAsync(string life)
    {
        try
        {
            // Of a process that is not seen from here nothing can be known.
            if (LifeSocket.OwnerOf(life) is not { } process)
                return false;
            await SocketClosesAsync(life);
            // A socket may also close in a process that lives, and goes on leading.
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
            // Nothing is ever said: this ends with the socket.
            await line.ReceiveAsync(new byte[1]);
        }
        catch (SocketException ended) when (ended.SocketErrorCode is SocketError.ConnectionRefused or SocketError.ConnectionReset)
        {
            // It had ended before somebody looked, or has now.
        }
    }
}
