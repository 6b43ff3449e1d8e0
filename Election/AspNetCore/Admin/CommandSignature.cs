using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text;

namespace AspireElection.AspNetCore.Admin;

/// <summary>
/// A challenge-response protocol by which a client proves that it has a node's admin token without sending it. Sending
/// the token is unsafe because another process may have bound the port of a node that exited. The node issues a
/// single-use nonce, and the client responds with an HMAC of the nonce, the node's identity and the command, so a proof
/// for one node is invalid on any other.
/// </summary>
internal static class CommandSignature
{
    /// <summary>
    /// The <c>Authorization</c> scheme of a signed admin command. Its parameter is the nonce and the HMAC, separated by
    /// a colon.
    /// </summary>
    public const string Scheme = "Election-Proof";

    private const int NonceLength = 32;

    public static string CreateNonce() => RandomNumberGenerator.GetHexString(NonceLength, lowercase: true);

    public static bool IsNonce(string text) => text.Length == NonceLength && text.All(char.IsAsciiHexDigitLower);

    /// <summary>Computes the HMAC that authorizes one admin command on one node.</summary>
    /// <param name="token">The shared admin token.</param>
    /// <param name="nonce">The nonce that the node issued.</param>
    /// <param name="node">The target node, as <c>node#instance</c>.</param>
    /// <param name="pathAndQuery">The path and query of the request.</param>
    public static string ComputeSignature(string token, string nonce, string node, string pathAndQuery) =>
        Convert.ToHexStringLower(
            HMACSHA256.HashData(
                Encoding.UTF8.GetBytes(token), Encoding.UTF8.GetBytes($"{nonce}\n{node}\n{pathAndQuery}")));

    /// <summary>Creates the <c>Authorization</c> header of one admin command.</summary>
    /// <inheritdoc cref="ComputeSignature" path="/param"/>
    public static AuthenticationHeaderValue CreateHeader(
        string token, string nonce, string node, string pathAndQuery) =>
        new(Scheme, $"{nonce}:{ComputeSignature(token, nonce, node, pathAndQuery)}");
}
