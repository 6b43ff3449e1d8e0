using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using AspireElection.Tests.Faults.Harness;

namespace AspireElection.Tests.Servers;

/// <summary>
/// A proxy that closes a connection whose client has sent nothing for some time, like HAProxy or a managed service.
/// </summary>
internal sealed class IdleTimeoutProxy : TcpProxy
{
    private readonly ConcurrentDictionary<ProxiedConnection, Timer> _timers = new();
    private readonly TimeSpan _timeout;

    public IdleTimeoutProxy(int target, TimeSpan timeout)
        : base(target)
    {
        _timeout = timeout;
        ToServer.OnChunk = (connection, _) => RestartTimer(connection);
    }

    /// <summary>Waits until the proxy has closed every connection that sends nothing from now on.</summary>
    public async Task WaitForTimeoutAsync()
    {
        using var limit = new CancellationTokenSource(_timeout * 3);
        using var silent = new TcpClient();
        await silent.ConnectAsync(IPAddress.Loopback, Port, limit.Token);
        var silence = Stopwatch.StartNew();
        // One byte starts the timer. A server waits for the rest of the message.
        await silent.GetStream().WriteAsync(new byte[1], limit.Token);
        try
        {
            await silent.GetStream().CopyToAsync(Stream.Null, limit.Token);
        }
        catch (IOException)
        {
            // The alert of a TLS server can turn the close into a reset.
        }

        Assert.True(silence.Elapsed > _timeout * 0.9, "The server closed the connection before the proxy did.");
    }

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        foreach (var timer in _timers.Values)
            await timer.DisposeAsync();
    }

    private void RestartTimer(ProxiedConnection connection)
    {
        var timer = _timers.GetOrAdd(connection, _ => new Timer(_ => connection.CloseGracefully()));
        timer.Change(_timeout, Timeout.InfiniteTimeSpan);
    }
}
