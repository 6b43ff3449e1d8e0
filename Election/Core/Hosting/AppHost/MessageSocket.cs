using System.Buffers.Binary;
using System.Net.Sockets;
using System.Text;

namespace AspireElection.Hosting;

/// <summary>
/// Sends and receives the messages of the <see cref="AppHostProtocol"/>. A message is a 16-bit length followed by
/// tab-separated fields in UTF-8, so a stranger cannot make the receiver allocate more than 64 KB.
/// </summary>
/// <param name="socket">A connected socket, which this instance disposes.</param>
internal sealed class MessageSocket(Socket socket) : IDisposable
{
    private const char Separator = '\t';
    private const int MaxFieldLength = 1024;
    private const int MaxDocumentBytes = 8 * 1024 * 1024;

    private readonly NetworkStream _stream = new(socket, ownsSocket: true);

    /// <exception cref="IOException">The connection has closed.</exception>
    public async Task SendAsync(string[] fields, CancellationToken cancellationToken)
    {
        var text = string.Join(
            Separator, fields.Select(f => f[..Math.Min(f.Length, MaxFieldLength)].Replace(Separator, ' ')));
        var length = checked((ushort)Encoding.UTF8.GetByteCount(text));
        var message = new byte[sizeof(ushort) + length];
        BinaryPrimitives.WriteUInt16BigEndian(message, length);
        Encoding.UTF8.GetBytes(text, message.AsSpan(sizeof(ushort)));
        await _stream.WriteAsync(message, cancellationToken);
    }

    /// <exception cref="IOException">The connection has closed.</exception>
    public async Task<string[]> ReceiveAsync(CancellationToken cancellationToken)
    {
        var header = new byte[sizeof(ushort)];
        await _stream.ReadExactlyAsync(header, cancellationToken);
        var body = new byte[BinaryPrimitives.ReadUInt16BigEndian(header)];
        await _stream.ReadExactlyAsync(body, cancellationToken);
        return Encoding.UTF8.GetString(body).Split(Separator);
    }

    /// <summary>Sends a 32-bit length and the bytes. Only authenticated peers exchange documents.</summary>
    public async Task SendDocumentAsync(byte[] document, CancellationToken cancellationToken)
    {
        var header = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(header, document.Length);
        await _stream.WriteAsync((byte[])[.. header, .. document], cancellationToken);
    }

    /// <exception cref="IOException">The connection has closed, or the document is too large.</exception>
    public async Task<byte[]> ReceiveDocumentAsync(CancellationToken cancellationToken)
    {
        var header = new byte[sizeof(int)];
        await _stream.ReadExactlyAsync(header, cancellationToken);
        var length = BinaryPrimitives.ReadUInt32BigEndian(header);
        var document = length <= MaxDocumentBytes ? new byte[length] : throw new IOException("the report is too large");
        await _stream.ReadExactlyAsync(document, cancellationToken);
        return document;
    }

    public void Dispose() => _stream.Dispose();
}
