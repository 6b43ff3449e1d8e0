using System.Net.WebSockets;

namespace AspireElection.Stores.Quorum.Transport;

/// <summary>Sends and receives complete, size-limited WebSocket messages.</summary>
internal static class Frames
{
    /// <summary>The maximum message size, which is large enough for a snapshot of an election's entire state.</summary>
    public const int MaxMessageSize = 8 * 1024 * 1024;

    private const int InitialBufferSize = 4096;

    public static ValueTask SendAsync(
        this WebSocket socket, ReadOnlyMemory<byte> message, CancellationToken cancellationToken) =>
        socket.SendAsync(message, WebSocketMessageType.Binary, endOfMessage: true, cancellationToken);

    /// <summary>
    /// Receives the next message. Returns null if the other side closed the connection or the message is too large.
    /// </summary>
    public static async ValueTask<byte[]?> ReceiveAsync(
        this WebSocket socket, int maxSize, CancellationToken cancellationToken)
    {
        var buffer = new byte[Math.Min(InitialBufferSize, maxSize)];
        var length = 0;
        while (true)
        {
            var part = await socket.ReceiveAsync(buffer.AsMemory(length), cancellationToken);
            length += part.Count;
            if (part.MessageType == WebSocketMessageType.Close)
                return null;
            if (part.EndOfMessage)
                return buffer.AsSpan(0, length).ToArray();
            if (length < buffer.Length)
                continue;
            if (length == maxSize)
                return null;
            Array.Resize(ref buffer, Math.Min(maxSize, length * 4));
        }
    }
}
