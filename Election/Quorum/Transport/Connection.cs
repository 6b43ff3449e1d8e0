using System.Net.WebSockets;
using AspireElection.Timing;

namespace AspireElection.Stores.Quorum.Transport;

/// <summary>
/// One end of an authenticated connection. It sends queued messages and passes received ones to a callback.
/// </summary>
internal sealed class Connection(WebSocket socket, Claim claim, bool dialled, (byte[] Forth, byte[] Back) keys, SendQueue queue, TimeProvider clock)
{
    /// <summary>
    /// A frozen peer accepts bytes until the buffers fill up. The connection is closed if a send then blocks for this
    /// long.
    /// </summary>
    private static readonly TimeSpan SendLimit = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan GoodbyeLimit = TimeSpan.FromMilliseconds(100);

    private readonly FrameSeal _sending = new(dialled ? keys.Forth : keys.Back);
    private readonly FrameSeal _receiving = new(dialled ? keys.Back : keys.Forth);

    /// <summary>The remote peer's id, or <see cref="Claim.Client"/> for a read-only client.</summary>
    public string Peer => dialled ? claim.To : claim.From;

    public void Send(byte[] content) => queue.Add(content);

    /// <summary>Runs until either side closes the connection, it fails, or a frame has an invalid signature.</summary>
    public async Task RunAsync(Action<Connection, ReadOnlyMemory<byte>> heard, CancellationToken cancellationToken)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        try
        {
            var sending = SendAsync(ending.Token);
            var receiving = ReceiveAsync(heard, ending.Token);
            await Task.WhenAny(sending, receiving);
            await ending.CancelAsync();
            await Task.WhenAll(Quietly(sending), Quietly(receiving));
        }
        finally
        {
            await SayGoodbyeAsync();
            socket.Abort();
        }
    }

    /// <summary>
    /// Closes the socket gracefully, because aborting it may discard the last messages before the other side reads
    /// them.
    /// </summary>
    private async Task SayGoodbyeAsync()
    {
        if (socket.State is not (WebSocketState.Open or WebSocketState.CloseReceived))
            return;
        using var limit = new CancellationTokenSource(GoodbyeLimit, clock);
        await Quietly(socket.CloseAsync(WebSocketCloseStatus.NormalClosure, null, limit.Token));
    }

    private async Task SendAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            var content = await queue.NextAsync(cancellationToken);
            await socket.SendAsync(_sending.Close(content), cancellationToken).Within(SendLimit, clock, cancellationToken);
        }
    }

    private async Task ReceiveAsync(Action<Connection, ReadOnlyMemory<byte>> heard, CancellationToken cancellationToken)
    {
        while (await socket.ReceiveAsync(Frames.Largest, cancellationToken) is { } frame && _receiving.Open(frame) is { } content)
            heard(this, content);
    }

    private static async Task Quietly(Task loop)
    {
        try
        {
            await loop;
        }
        catch (Exception broken) when (broken is WebSocketException or IOException or OperationCanceledException or TimeoutException or ObjectDisposedException)
        {
            // The connection has ended; the cause does not matter because the dialing side reconnects.
        }
    }
}
