using System.Security.Cryptography;

namespace AspireElection.Stores.Quorum;

/// <summary>Peers must not draw the same numbers, whenever they are started.</summary>
internal static class PeerRandom
{
    /// <summary>For one loop alone: it is not safe for use by several threads.</summary>
    public static Random New() => new(RandomNumberGenerator.GetInt32(int.MaxValue));
}
