using System.Net.WebSockets;
using AspireElection.Timing;

namespace AspireElection.Stores.Quorum.Transport;

/// <summary>
/// One end of an authenticated connection. It sends queued messages and passes received ones to a callback.
/// </summary>
internal sealed class Connection(
    WebSocket socket,
    Claim claim,
    bool isDialer,
    (byte[] FromDialer, byte[] FromAcceptor) keys,
    SendQueue queue,
    TimeProvider clock)
{
    /// <summary>
    /// A frozen peer accepts bytes until the buffers fill up. The connection is closed if a send then blocks for this
    /// long.
    /// </summary>
    private static readonly TimeSpan SendTimeout = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan CloseTimeout = TimeSpan.FromMilliseconds(100);

    private readonly FrameSeal _sending = new(isDialer ? keys.FromDialer : keys.FromAcceptor);
    private readonly FrameSeal _receiving = new(isDialer ? keys.FromAcceptor : keys.FromDialer);

    /// <summary>The remote peer's id, or <see cref="Claim.Client"/> for a read-only client.</summary>
    public string Peer => isDialer ? claim.To : claim.From;

    public void Send(byte[] content) => queue.Add(content);

    /// <summary>Runs until either side closes the connection, it fails, or a frame has an invalid signature.</summary>
    public async Task RunAsync(Action<Connection, ReadOnlyMemory<byte>> onMessage, CancellationToken cancellationToken)
    {
        using var lifetime = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        try
        {
            var sending = SendAsync(lifetime.Token);
            var receiving = ReceiveAsync(onMessage, lifetime.Token);
            await Task.WhenAny(sending, receiving);
            await lifetime.CancelAsync();
            await Task.WhenAll(IgnoreDisconnectAsync(sending), IgnoreDisconnectAsync(receiving));
        }
        finally
        {
            await CloseGracefullyAsync();
            socket.Abort();
        }
    }

    /// <summary>
    /// Closes the socket gracefully, because aborting it may discard the last messages before the other side reads
    /// them.
    /// </summary>
    private async Task CloseGracefullyAsync()
    {
        if (socket.State is not (WebSocketState.Open or WebSocketState.CloseReceived))
            return;
        using var timeout = new CancellationTokenSource(CloseTimeout, clock);
        await IgnoreDisconnectAsync(socket.CloseAsync(WebSocketCloseStatus.NormalClosure, null, timeout.Token));
    }

    private async Task SendAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            var content = await queue.NextAsync(cancellationToken);
            await socket.SendAsync(_sending.Seal(content), cancellationToken)
                .WithTimeout(SendTimeout, clock, cancellationToken);
        }
    }

    private async Task ReceiveAsync(
        Action<Connection, ReadOnlyMemory<byte>> onMessage, CancellationToken cancellationToken)
    {
        while (await socket.ReceiveAsync(Frames.MaxMessageSize, cancellationToken) is { } frame &&
            _receiving.Open(frame) is { } content)
            onMessage(this, content);
    }

    private static async Task IgnoreDisconnectAsync(Task loop)
    {
        try
        {
            await loop;
        }
        catch (Exception exception)
            when (exception is WebSocketException or IOException or OperationCanceledException or TimeoutException
                or ObjectDisposedException)
        {
            // The connection has ended; the cause does not matter because the dialing side reconnects.
        }
    }
}
