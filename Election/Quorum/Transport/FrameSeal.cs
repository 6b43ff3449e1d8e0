using System.Buffers.Binary;
using System.Security.Cryptography;

namespace AspireElection.Stores.Quorum.Transport;

/// <summary>
/// Signs and verifies the frames of one direction of a connection. The signature covers a sequence number, so a frame
/// that is modified, dropped, replayed or taken from another connection is detected.
/// </summary>
internal sealed class FrameSeal(byte[] connectionKey)
{
    private long _number;

    public byte[] Seal(ReadOnlySpan<byte> content)
    {
        var frame = new byte[content.Length + ClusterKey.Size];
        content.CopyTo(frame);
        Sign(content).CopyTo(frame.AsSpan(content.Length));
        return frame;
    }

    /// <summary>
    /// Verifies a frame and returns its content. Returns null if the signature is invalid; the connection must then be
    /// closed.
    /// </summary>
    public ReadOnlyMemory<byte>? Open(ReadOnlyMemory<byte> frame)
    {
        if (frame.Length < ClusterKey.Size)
            return null;
        var content = frame[..^ClusterKey.Size];
        // Do not use a conditional expression: it would convert null to an empty memory, so a forged frame would be
        // accepted as an empty one.
        if (!CryptographicOperations.FixedTimeEquals(Sign(content.Span), frame.Span[^ClusterKey.Size..]))
            return null;
        return content;
    }

    private byte[] Sign(ReadOnlySpan<byte> content)
    {
        Span<byte> number = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(number, _number++);
        using var signing = IncrementalHash.CreateHMAC(HashAlgorithmName.SHA256, connectionKey);
        signing.AppendData(number);
        signing.AppendData(content);
        return signing.GetHashAndReset();
    }
}
