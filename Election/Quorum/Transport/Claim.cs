using System.Security.Cryptography;
using AspireElection.Stores.Quorum.Wire;

namespace AspireElection.Stores.Quorum.Transport;

/// <summary>Who speaks to whom over a connection, and which peers it takes for the cluster.</summary>
internal sealed record Claim(string From, string To, byte[] Fingerprint, byte[] Nonce)
{
    /// <summary>In the place of a peer's id: somebody with the key who only asks.</summary>
    public const string Client = "?";

    public bool IsClient => From == Client;

    /// <summary>Null for what is none.</summary>
    public static Claim? Parse(byte[] bytes) => Bytes.TryRead(bytes, r =>
    {
        var claim = new Claim(r.ReadString(), r.ReadString(), r.ReadBytes(SHA256.HashSizeInBytes), r.ReadBytes(Handshake.NonceSize));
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
