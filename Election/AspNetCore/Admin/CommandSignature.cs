using System.Net;
using System.Security.Cryptography;
using System.Text;
using AspireElection.Stores;

namespace AspireElection.AspNetCore.Admin;

/// <summary>
/// A challenge-response protocol by which a client proves that it has a node's admin token without sending it. Sending
/// the token is unsafe because another process may have bound the port of a node that exited. The node issues a
/// single-use nonce, and the client responds with an HMAC of the nonce, the node's identity and the command, so a proof
/// for one node is invalid on any other.
/// </summary>
internal static class CommandSignature
{
    /// <summary>Repeats the note of a response, escaped as in a URL, because a sender reads no body.</summary>
    public const string NoteHeader = "Election-Note";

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

    /// <summary>Fetches a nonce from a node and sends the node a signed admin command.</summary>
    /// <returns>The status code of the response, or 404 if the node has no admin token and issues no nonce.</returns>
    /// <exception cref="HttpRequestException">The node did not respond.</exception>
    public static async Task<HttpStatusCode> SendAsync(
        HttpClient http,
        Uri baseAddress,
        string election,
        string pathAndQuery,
        string node,
        string token,
        CancellationToken cancellationToken,
        Action<string>? onNote = null)
    {
        using var issued = await http.GetAsync(new Uri(baseAddress, $"/election/{election}/number"), cancellationToken);
        if (issued.StatusCode != HttpStatusCode.OK)
            return issued.StatusCode;

        var nonce = await issued.Content.ReadAsStringAsync(cancellationToken);
        if (!IsNonce(nonce))
            return HttpStatusCode.NotFound;

        var uri = new Uri(baseAddress, pathAndQuery);
        using var request = new HttpRequestMessage(HttpMethod.Post, uri);
        request.Headers.Authorization =
            new(Scheme, $"{nonce}:{ComputeSignature(token, nonce, node, uri.PathAndQuery)}");
        using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken);
        if (response.Headers.TryGetValues(NoteHeader, out var notes))
            onNote?.Invoke(UntrustedText.Line(Uri.UnescapeDataString(notes.First())));

        return response.StatusCode;
    }
}
