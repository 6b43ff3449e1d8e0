using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;

namespace AspireElection.Tests.Faults.Harness;

/// <summary>A connection from a node and the corresponding connection to the server.</summary>
/// <param name="node">The socket that the proxy accepted.</param>
/// <param name="toServer">The faults applied to traffic from the node.</param>
/// <param name="toNode">The faults applied to traffic from the server.</param>
/// <param name="healing">Held by <see cref="TcpProxy.Heal"/>, during which no data may be discarded.</param>
internal sealed class ProxiedConnection(Socket node, Direction toServer, Direction toNode, Lock healing) : IDisposable
{
    private const int ChunkSize = 16 * 1024;

    /// <summary>The number of chunks in flight per direction at which the sender blocks.</summary>
    private const int MaxChunks = 32;

    private readonly Socket _server =
        new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private readonly CancellationTokenSource _closed = new();
    private volatile bool _nodeIsHalfOpen;
    private volatile bool _serverIsHalfOpen;

    /// <summary>Whether the proxy discarded any data on this connection.</summary>
    public bool LostBytes { get; private set; }

    public async Task ServeAsync(int target, CancellationToken stopping)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(_closed.Token, stopping);
        try
        {
            node.NoDelay = true;
            // While the proxy holds back traffic, the server must not see the connection attempt either.
            await toServer.WaitUntilOpenAsync(stop.Token);
            await _server.ConnectAsync(new IPEndPoint(IPAddress.Loopback, target), stop.Token);
            var up = PumpAsync(node, _server, toServer, () => _nodeIsHalfOpen, () => _serverIsHalfOpen, stop.Token);
            var down = PumpAsync(_server, node, toNode, () => _serverIsHalfOpen, () => _nodeIsHalfOpen, stop.Token);
            // Propagate a TCP reset from one side without waiting for the other side to send.
            await await Task.WhenAny(up, down);
            await Task.WhenAll(up, down);
        }
        catch (Exception exception)
            when (exception is SocketException or OperationCanceledException or ObjectDisposedException)
        {
            // One side closed or the server refused the connection. Reset the other side as soon as traffic can pass.
            await WaitUntilUnblockedAsync(stopping);
            Reset();
        }
    }

    public void Reset()
    {
        Close(node, reset: true);
        Close(_server, reset: true);
        Stop();
    }

    /// <summary>Sends a TCP FIN to the server. The end of that stream is then forwarded to the node.</summary>
    public void CloseGracefully()
    {
        try
        {
            _server.Shutdown(SocketShutdown.Both);
        }
        catch (Exception exception) when (exception is SocketException or ObjectDisposedException)
        {
            // The connection is already closed.
        }
    }

    public void CloseServerSide()
    {
        _nodeIsHalfOpen = true;
        Close(_server, reset: false);
    }

    public void CloseNodeSide()
    {
        _serverIsHalfOpen = true;
        Close(node, reset: false);
    }

    private async Task WaitUntilUnblockedAsync(CancellationToken stopping)
    {
        try
        {
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(_closed.Token, stopping);
            await toServer.WaitUntilOpenAsync(stop.Token);
            await toNode.WaitUntilOpenAsync(stop.Token);
        }
        catch (OperationCanceledException)
        {
            // The test reset the connection or is ending.
        }
    }

    public void Dispose()
    {
        node.Dispose();
        _server.Dispose();
        // The token source is not disposed, because a test may be about to reset this connection.
        Stop();
    }

    private void Stop() => _closed.Cancel();

    private static void Close(Socket socket, bool reset)
    {
        try
        {
            if (reset)
                socket.LingerState = new LingerOption(true, 0);
            socket.Close();
        }
        catch (ObjectDisposedException)
        {
            // The socket is already closed.
        }
    }

    /// <param name="from">The sending socket.</param>
    /// <param name="to">The receiving socket.</param>
    /// <param name="direction">The faults to apply.</param>
    /// <param name="fromIsHalfOpen">Whether the receiver is gone and the sender must not notice.</param>
    /// <param name="toIsHalfOpen">Whether the sender is gone and the receiver must not notice.</param>
    /// <param name="stop">Cancels forwarding.</param>
    private async Task PumpAsync(
        Socket from,
        Socket to,
        Direction direction,
        Func<bool> fromIsHalfOpen,
        Func<bool> toIsHalfOpen,
        CancellationToken stop)
    {
        var chunks = Channel.CreateBounded<(byte[] Bytes, long ReadAt)>(MaxChunks);
        var delivering = DeliverAsync(chunks.Reader, to, direction, fromIsHalfOpen, stop);
        var buffer = new byte[ChunkSize];
        try
        {
            while (await from.ReceiveAsync(buffer, stop) is > 0 and var count)
            {
                direction.OnChunk?.Invoke(this, buffer.AsMemory(0, count));
                if (!Discards(direction, fromIsHalfOpen))
                    await chunks.Writer.WriteAsync((buffer[..count], Stopwatch.GetTimestamp()), stop);
            }
        }
        catch (Exception exception) when (toIsHalfOpen() && exception is SocketException or ObjectDisposedException)
        {
            // The test closed the sending socket to simulate a half-open connection.
        }

        chunks.Writer.Complete();
        await delivering;
        // The proxy holds back a TCP FIN like any other packet.
        await direction.WaitUntilOpenAsync(stop);
        if (toIsHalfOpen())
            await Task.Delay(Timeout.Infinite, stop);
        else
            to.Shutdown(SocketShutdown.Send);
    }

    private bool Discards(Direction direction, Func<bool> isGone)
    {
        lock (healing)
        {
            var discards = direction.IsDropping || isGone();
            LostBytes |= discards;
            return discards;
        }
    }

    private static async Task DeliverAsync(
        ChannelReader<(byte[] Bytes, long ReadAt)> chunks,
        Socket to,
        Direction direction,
        Func<bool> isGone,
        CancellationToken stop)
    {
        await foreach (var (bytes, readAt) in chunks.ReadAllAsync(stop))
        {
            if (direction.Delay - Stopwatch.GetElapsedTime(readAt) is { Ticks: > 0 } left)
                await Task.Delay(left, stop);
            await direction.WaitUntilOpenAsync(stop);
            if (isGone())
                continue;
            for (var sent = 0; sent < bytes.Length;)
                sent += await to.SendAsync(bytes.AsMemory(sent), stop);
        }
    }
}
