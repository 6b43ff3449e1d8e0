using System.Buffers.Binary;
using System.Numerics;

namespace AspireElection.Stores.Quorum.Storage;

/// <summary>
/// An append-only file of checksummed frames. A frame is durable when <see cref="Append"/> returns. A crash may leave a
/// torn last frame, which was never acknowledged and is truncated on the next start.
/// </summary>
/// <remarks>
/// Frame layout: magic, length, checksum of those two, checksum of the content (4 bytes each, little endian), content.
/// The separate header checksum prevents a corrupt length in the middle of the file from being mistaken for a torn
/// tail.
/// </remarks>
internal sealed class FrameFile : IDisposable
{
    /// <summary>The maximum content size of a frame. A larger length indicates corruption.</summary>
    public const int MaxContentSize = 16 * 1024 * 1024;

    private const int HeaderSize = 16;
    private const uint Magic = 0x31_51_45_41; // "AEQ1"

    private readonly FileStream _stream;

    private FrameFile(FileStream stream) => _stream = stream;

    public long Length => _stream.Length;

    /// <summary>Opens or creates the append-only file and reads all of its checksummed frames.</summary>
    /// <param name="path">The file path.</param>
    /// <param name="frames">The contents of the frames, oldest first.</param>
    /// <param name="truncatedBytes">The number of bytes of a torn last frame that were truncated.</param>
    /// <exception cref="InvalidDataException">
    /// The file is corrupt before its last frame. The message gives the offset.
    /// </exception>
    public static FrameFile Open(string path, out IReadOnlyList<byte[]> frames, out long truncatedBytes)
    {
        var stream = SharedFile.Retry(() =>
            new FileStream(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.Read, bufferSize: 0));
        try
        {
            var bytes = new byte[stream.Length];
            stream.ReadExactly(bytes);
            var found = new List<byte[]>();
            var end = 0;
            while (TryRead(bytes.AsSpan(end)) is { } content)
            {
                found.Add(content);
                end += HeaderSize + content.Length;
            }

            truncatedBytes = bytes.Length - end;
            if (truncatedBytes > 0)
            {
                if (ContainsIntactFrame(bytes.AsSpan(end + 1)))
                    throw new InvalidDataException($"it is damaged at byte {end}, and intact records follow");
                stream.SetLength(end);
            }

            // A killed process may have left frames of the file only in the page cache. Flush them, because from now on
            // they are treated as durable.
            if (bytes.Length > 0)
            {
                stream.Flush(flushToDisk: true);
                FolderSync.Flush(Path.GetDirectoryName(Path.GetFullPath(path))!);
            }

            stream.Position = end;
            frames = found;
            return new FrameFile(stream);
        }
        catch
        {
            stream.Dispose();
            throw;
        }
    }

    /// <summary>Replaces the file atomically: after a crash it has either the old or the new content.</summary>
    public static void Replace(string path, IEnumerable<byte[]> frames)
    {
        var temporary = path + ".new";
        using (var stream =
            SharedFile.Retry(() => new FileStream(temporary, FileMode.Create, FileAccess.Write, FileShare.None)))
        {
            foreach (var content in frames)
                stream.Write(Frame(content));
            stream.Flush(flushToDisk: true);
        }

        SharedFile.Replace(temporary, path);
        FolderSync.Flush(Path.GetDirectoryName(path)!);
    }

    /// <summary>Appends one frame and flushes it to disk.</summary>
    public void Append(ReadOnlySpan<byte> content)
    {
        _stream.Write(Frame(content));
        _stream.Flush(flushToDisk: true);
    }

    public void Dispose() => _stream.Dispose();

    private static byte[] Frame(ReadOnlySpan<byte> content)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(content.Length, MaxContentSize);
        var frame = new byte[HeaderSize + content.Length];
        BinaryPrimitives.WriteUInt32LittleEndian(frame, Magic);
        BinaryPrimitives.WriteInt32LittleEndian(frame.AsSpan(4), content.Length);
        BinaryPrimitives.WriteUInt32LittleEndian(frame.AsSpan(8), Checksum(frame.AsSpan(0, 8)));
        BinaryPrimitives.WriteUInt32LittleEndian(frame.AsSpan(12), Checksum(content));
        content.CopyTo(frame.AsSpan(HeaderSize));
        return frame;
    }

    /// <summary>
    /// Returns the content of the frame at the start of the span, or null if there is no intact frame.
    /// </summary>
    private static byte[]? TryRead(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length < HeaderSize || BinaryPrimitives.ReadUInt32LittleEndian(bytes) != Magic ||
            BinaryPrimitives.ReadUInt32LittleEndian(bytes[8..]) != Checksum(bytes[..8]))
        {
            return null;
        }

        var length = BinaryPrimitives.ReadInt32LittleEndian(bytes[4..]);
        if (length is < 0 or > MaxContentSize || bytes.Length - HeaderSize < length)
            return null;
        var content = bytes.Slice(HeaderSize, length);
        return BinaryPrimitives.ReadUInt32LittleEndian(bytes[12..]) == Checksum(content) ? content.ToArray() : null;
    }

    /// <summary>
    /// Whether an intact frame starts anywhere in the span. None can follow a torn write, because each frame is flushed
    /// before the next is written.
    /// </summary>
    private static bool ContainsIntactFrame(ReadOnlySpan<byte> bytes)
    {
        for (var at = 0; at < bytes.Length; at++)
        {
            if (TryRead(bytes[at..]) is not null)
                return true;
        }

        return false;
    }

    private static uint Checksum(ReadOnlySpan<byte> bytes)
    {
        var checksum = uint.MaxValue;
        for (; bytes.Length >= sizeof(ulong); bytes = bytes[sizeof(ulong)..])
            checksum = BitOperations.Crc32C(checksum, BinaryPrimitives.ReadUInt64LittleEndian(bytes));
        foreach (var last in bytes)
            checksum = BitOperations.Crc32C(checksum, last);
        return ~checksum;
    }
}
