using System.Security.Cryptography;

namespace AspireElection.Stores.Quorum;

/// <summary>
/// Creates independently seeded random number generators, so that peers started together draw different timeouts.
/// </summary>
internal static class PeerRandom
{
    /// <summary>Creates a random number generator for a single Raft loop. It is not thread-safe.</summary>
    public static Random Create() => new(RandomNumberGenerator.GetInt32(int.MaxValue));
}
