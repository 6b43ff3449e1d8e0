using System.Security.Cryptography;
using System.Text;

namespace AspireElection.Stores.Quorum.Transport;

/// <summary>Why a connection was refused.</summary>
internal enum ConnectionRefusal : byte
{
    None,

    /// <summary>The cluster key is wrong or missing.</summary>
    Key,

    /// <summary>The key is correct, but the list of peers or initial leaders differs.</summary>
    List,

    /// <summary>The connection was intended for a different peer, so an address is misconfigured.</summary>
    Receiver,
}

/// <summary>
/// Mutual authentication with the cluster key. Each side signs the other's nonce together with both ids and the peer
/// list's fingerprint. Later frames are signed with per-connection keys, so they cannot be replayed on another
/// connection, in the other direction, or at a later time.
/// </summary>
/// <remarks>
/// The accepting peer sends its version and nonce, the connecting peer sends its signed claim (both ids, fingerprint
/// and nonce), and the accepting peer sends its signed verdict, which accepts or refuses the connection.
/// </remarks>
internal static class Handshake
{
    public const byte Version = 1;
    public const int NonceSize = 32;

    /// <summary>The maximum size of a handshake message.</summary>
    public const int MaxMessageSize = 1024;

    public static byte[] CreateNonce() => RandomNumberGenerator.GetBytes(NonceSize);

    public static byte[] Greeting(byte[] nonce) => [Version, .. nonce];

    /// <summary>
    /// Returns the nonce from the accepting peer's first handshake message, or null if the message is malformed or has
    /// another protocol version.
    /// </summary>
    public static byte[]? ReadGreeting(byte[] greeting) =>
        greeting.Length == NonceSize + 1 && greeting[0] == Version ? greeting[1..] : null;

    public static byte[] Write(Claim claim, byte[] acceptorNonce, ClusterKey key)
    {
        var text = claim.ToBytes();
        return [.. text, .. key.Sign(SigningInput("claim", text, acceptorNonce))];
    }

    /// <summary>
    /// Verifies the connecting peer's handshake message, and returns its contents and the reason to refuse the
    /// connection, if any.
    /// </summary>
    public static (Claim? Claim, ConnectionRefusal Refusal) VerifyClaim(
        byte[] message, byte[] acceptorNonce, ClusterKey key, PeerList peers)
    {
        if (message.Length <= ClusterKey.Size)
            return (null, ConnectionRefusal.Key);
        var text = message[..^ClusterKey.Size];
        if (!key.Verify(SigningInput("claim", text, acceptorNonce), message.AsSpan(^ClusterKey.Size..)) ||
            Claim.Parse(text) is not { } claim)
            return (null, ConnectionRefusal.Key);

        var isMisaddressed = claim.To != peers.Self || claim.From == peers.Self;
        if (isMisaddressed)
            return (claim, ConnectionRefusal.Receiver);

        var isClientOrListedPeer = claim.IsClient || peers.Others.ContainsKey(claim.From);
        var agreesOnPeers = isClientOrListedPeer && claim.Fingerprint.AsSpan().SequenceEqual(peers.Fingerprint);
        if (!agreesOnPeers)
            return (claim, ConnectionRefusal.List);

        return (claim, ConnectionRefusal.None);
    }

    /// <summary>
    /// Creates the handshake response that accepts or refuses a connection. An unauthenticated caller receives nothing
    /// signed with the cluster key.
    /// </summary>
    public static byte[] Verdict(ConnectionRefusal refusal, Claim? claim, byte[] acceptorNonce, ClusterKey key) =>
        claim is null
            ? [(byte)ConnectionRefusal.Key]
            : [(byte)refusal, .. key.Sign(SigningInput($"verdict {(int)refusal}", claim.ToBytes(), acceptorNonce))];

    /// <summary>
    /// Reads the handshake response that accepts or refuses the connection. Returns <see cref="ConnectionRefusal.Key"/>
    /// if it is not correctly signed.
    /// </summary>
    public static ConnectionRefusal ReadVerdict(byte[] verdict, Claim claim, byte[] acceptorNonce, ClusterKey key)
    {
        if (verdict.Length != 1 + ClusterKey.Size || verdict[0] > (byte)ConnectionRefusal.Receiver)
            return ConnectionRefusal.Key;
        var refusal = (ConnectionRefusal)verdict[0];
        return key.Verify(SigningInput($"verdict {(int)refusal}", claim.ToBytes(), acceptorNonce), verdict.AsSpan(1))
            ? refusal
            : ConnectionRefusal.Key;
    }

    /// <summary>Derives the connection's signing keys, one for each direction.</summary>
    public static (byte[] FromDialer, byte[] FromAcceptor) ConnectionKeys(
        Claim claim, byte[] acceptorNonce, ClusterKey key) =>
        (
            key.Sign(SigningInput("forth", claim.ToBytes(), acceptorNonce)),
            key.Sign(SigningInput("back", claim.ToBytes(), acceptorNonce)));

    private static byte[] SigningInput(string label, byte[] text, byte[] acceptorNonce) =>
        [.. Encoding.ASCII.GetBytes($"aspire-election quorum {Version} {label}\n"), .. acceptorNonce, .. text];
}
