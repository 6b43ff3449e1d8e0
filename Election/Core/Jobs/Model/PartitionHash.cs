using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace AspireElection.Partitions;

/// <summary>Maps any key to one of a fixed number of partitions. The mapping is the same in every release.</summary>
public static class PartitionHash
{
    /// <summary>
    /// Returns the first four bytes of the SHA-256 hash of the key's UTF-8 bytes, read as an unsigned big-endian
    /// integer, modulo the count. The key is not normalized, so case matters.
    /// </summary>
    /// <param name="key">Any text, such as a customer ID.</param>
    /// <param name="count">The number of partitions, at least 1.</param>
    /// <exception cref="ArgumentNullException"><paramref name="key"/> is null.</exception>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="count"/> is less than 1.</exception>
    public static int IndexOf(string key, int count)
    {
        ArgumentNullException.ThrowIfNull(key);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(count);
        return (int)(BinaryPrimitives.ReadUInt32BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(key))) % (uint)count);
    }
}
