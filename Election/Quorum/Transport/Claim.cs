using System.Security.Cryptography;
using AspireElection.Stores.Quorum.Wire;

namespace AspireElection.Stores.Quorum.Transport;

/// <summary>
/// The handshake message of the connecting peer: its id, the id it expects to reach, and the fingerprint of its peer
/// list.
/// </summary>
internal sealed record Claim(string From, string To, byte[] Fingerprint, byte[] Nonce)
{
    /// <summary>The id used by a read-only client that has the cluster key but is not a peer.</summary>
    public const string Client = "?";

    public bool IsClient => From == Client;

    /// <summary>Parses the connecting peer's handshake message. Returns null if the bytes are malformed.</summary>
    public static Claim? Parse(byte[] bytes) => Bytes.TryRead(bytes, r =>
    {
        var claim = new Claim(
            r.ReadString(), r.ReadString(), r.ReadBytes(SHA256.HashSizeInBytes), r.ReadBytes(Handshake.NonceSize));
        return claim.Nonce.Length == Handshake.NonceSize ? claim : null;
    });

    public byte[] ToBytes() => Bytes.Write(w =>
    {
        w.Write(From);
        w.Write(To);
        w.Write(Fingerprint);
        w.Write(Nonce);
    });
}
