using System.Security.Cryptography;
using System.Text;

namespace AspireElection.Stores.Quorum.Transport;

/// <summary>Why a connection was refused.</summary>
internal enum ConnectionRefusal : byte
{
    None,

    /// <summary>Another key, or none: a stranger.</summary>
    Key,

    /// <summary>The right key, and another list of peers or initial leaders.</summary>
    List,

    /// <summary>Somebody else was meant: an address leads to the wrong peer.</summary>
    Receiver,
}

/// <summary>
/// How two peers prove to each other that both have the cluster's key: each signs the other's nonce together with who
/// speaks to whom and which peers there are. What is said then is signed with a key of this connection alone, so that nothing
/// of another connection, another direction or another time can be played back.
/// </summary>
/// <remarks>
/// Accepting side: version, nonce. Dialling side: its claim and signature. Accepting side: verdict and signature.
/// </remarks>
internal static class Handshake
{
    public const byte Version = 1;
    public const int NonceSize = 32;

    /// <summary>The largest message of a handshake.</summary>
    public const int Largest = 1024;

    public static byte[] NewNonce() => RandomNumberGenerator.GetBytes(NonceSize);

    public static byte[] Greeting(byte[] nonce) => [Version, .. nonce];

    /// <summary>The nonce of a greeting; null for what is none.</summary>
    public static byte[]? ReadGreeting(byte[] greeting) =>
        greeting.Length == NonceSize + 1 && greeting[0] == Version ? greeting[1..] : null;

    public static byte[] Write(Claim claim, byte[] greeted, ClusterKey key)
    {
        var text = claim.ToBytes();
        return [.. text, .. key.Sign(Bound("claim", text, greeted))];
    }

    /// <summary>The claim and whether it is true.</summary>
    public static (Claim? Claim, ConnectionRefusal Refusal) Judge(byte[] message, byte[] greeted, ClusterKey key, PeerList peers)
    {
        if (message.Length <= ClusterKey.Size)
            return (null, ConnectionRefusal.Key);
        var text = message[..^ClusterKey.Size];
        if (!key.IsSigned(Bound("claim", text, greeted), message.AsSpan(^ClusterKey.Size..)) || Claim.Parse(text) is not { } claim)
            return (null, ConnectionRefusal.Key);
        return (claim, claim.To != peers.Self || claim.From == peers.Self ? ConnectionRefusal.Receiver
            : !(claim.IsClient || peers.Others.ContainsKey(claim.From)) || !claim.Fingerprint.AsSpan().SequenceEqual(peers.Fingerprint) ? ConnectionRefusal.List
            : ConnectionRefusal.None);
    }

    /// <summary>A refused stranger is told nothing that the cluster's key would sign.</summary>
    public static byte[] Verdict(ConnectionRefusal refusal, Claim? claim, byte[] greeted, ClusterKey key) => claim is null
        ? [(byte)ConnectionRefusal.Key]
        : [(byte)refusal, .. key.Sign(Bound($"verdict {(int)refusal}", claim.ToBytes(), greeted))];

    /// <summary>What the accepting side said; <see cref="ConnectionRefusal.Key"/> where it could not sign it.</summary>
    public static ConnectionRefusal ReadVerdict(byte[] verdict, Claim claim, byte[] greeted, ClusterKey key)
    {
        if (verdict.Length != 1 + ClusterKey.Size || verdict[0] > (byte)ConnectionRefusal.Receiver)
            return ConnectionRefusal.Key;
        var refusal = (ConnectionRefusal)verdict[0];
        return key.IsSigned(Bound($"verdict {(int)refusal}", claim.ToBytes(), greeted), verdict.AsSpan(1)) ? refusal : ConnectionRefusal.Key;
    }

    /// <summary>The keys of this connection: of what the dialling side says, and of what it is answered.</summary>
    public static (byte[] Forth, byte[] Back) ConnectionKeys(Claim claim, byte[] greeted, ClusterKey key) =>
        (key.Sign(Bound("forth", claim.ToBytes(), greeted)), key.Sign(Bound("back", claim.ToBytes(), greeted)));

    private static byte[] Bound(string what, byte[] text, byte[] greeted) =>
        [.. Encoding.ASCII.GetBytes($"aspire-election quorum {Version} {what}\n"), .. greeted, .. text];
}
