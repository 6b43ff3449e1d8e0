using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;

namespace AspireElection.Stores.Postgres;

/// <summary>
/// The advisory locks of an election: of the 64-bit (one-key) kind, so that thousands of elections in one database do not meet by chance
/// as they would with 32 bits.
/// </summary>
/// <remarks>
/// A key is the first eight bytes, big-endian, of a SHA-256; in <c>pg_locks</c> it is <c>classid</c> (high half), <c>objid</c> (low half) and
/// <c>objsubid = 1</c>. Of 5,000 names two have the same key with a chance below 10⁻¹²; they would take turns.
/// </remarks>
internal sealed class SeatKey(string schema)
{
    // Kept, so that who takes over thousands of seats has nothing to hash.
    private readonly ConditionalWeakTable<Candidacy, Keys> _known = [];

    /// <summary>Guards the creation of the tables.</summary>
    public static long OfSchema { get; } = Hash("AspireElection schema");

    /// <summary>The lock of the one leader of an election whose tables are in this schema.</summary>
    public static long Of(string election, string schema) => Hash($"AspireElection seat:{election}:{schema}");

    /// <summary>The lock that versions up to 1 take alone, whatever the schema: leaders of all versions hold it.</summary>
    public static long OfOlder(string election) => Hash("AspireElection:" + election);

    public Keys Of(Candidacy who) => _known.GetOrAdd(who, static (c, schema) => new Keys(Of(c.Election, schema), OfOlder(c.Election)), schema);

    private static long Hash(string text) => BinaryPrimitives.ReadInt64BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(text)));

    public sealed record Keys(long Seat, long Older);
}
