using System.Net;
using System.Security.Cryptography;
using System.Text;

namespace AspireElection.AspNetCore.Admin;

/// <summary>
/// A challenge-response protocol by which a client proves that it has a node's admin token without sending it. Sending
/// the token is unsafe because another process may have bound the port of a node that exited. The node issues a
/// single-use nonce, and the client responds with an HMAC of the nonce, the node's identity and the command, so a proof
/// for one node is invalid on any other.
/// </summary>
internal static class DrillProof
{
    /// <summary>
    /// The <c>Authorization</c> scheme. Its parameter is the nonce and the HMAC, separated by a colon.
    /// </summary>
    public const string Scheme = "Election-Proof";

    /// <summary>
    /// The header that authorizes read-only requests. Its value is constant and can be captured by a process that has
    /// bound a node's port, so it grants nothing else.
    /// </summary>
    public const string ReadHeader = "Election-Reader";

    private const int Length = 32;

    public static string NewNumber() => RandomNumberGenerator.GetHexString(Length, lowercase: true);

    public static bool IsNumber(string text) => text.Length == Length && text.All(char.IsAsciiHexDigitLower);

    /// <summary>Computes the HMAC that authorizes one command on one node.</summary>
    /// <param name="token">The shared admin token.</param>
    /// <param name="number">The nonce that the node issued.</param>
    /// <param name="node">The target node, as <c>node#instance</c>.</param>
    /// <param name="order">The path and query of the request.</param>
    public static string CodeOf(string token, string number, string node, string order) => Convert.ToHexStringLower(
        HMACSHA256.HashData(Encoding.UTF8.GetBytes(token), Encoding.UTF8.GetBytes($"{number}\n{node}\n{order}")));

    /// <summary>Computes the value of <see cref="ReadHeader"/>, which depends only on the token.</summary>
    public static string ReadCodeOf(string token) => Convert.ToHexStringLower(HMACSHA256.HashData(Encoding.UTF8.GetBytes(token), "read the election"u8));

    public static bool MayRead(string? code, string token) =>
        code is not null && CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(code), Encoding.UTF8.GetBytes(ReadCodeOf(token)));

    /// <summary>Fetches a nonce from a node and sends it a signed command.</summary>
    /// <returns>
    /// The status code of the response, or 404 if the node issues no nonce because it runs an older version or has no
    /// token.
    /// </returns>
    /// <exception cref="HttpRequestException">The node did not respond.</exception>
    public static async Task<HttpStatusCode> SendAsync(HttpClient http, Uri place, string election, string order, string node, string token, CancellationToken cancellationToken, string root = "/election")
    {
        string number;
        using (var ask = new HttpRequestMessage(HttpMethod.Get, new Uri(place, $"{root}/{election}/number")))
        {
            ask.Headers.Add(ReadHeader, ReadCodeOf(token));
            using var given = await http.SendAsync(ask, cancellationToken);
            number = given.StatusCode == HttpStatusCode.OK ? await given.Content.ReadAsStringAsync(cancellationToken) : "";
            if (!IsNumber(number))
                return HttpStatusCode.NotFound;
        }

        var to = new Uri(place, order);
        using var request = new HttpRequestMessage(HttpMethod.Post, to);
        request.Headers.Authorization = new(Scheme, $"{number}:{CodeOf(token, number, node, to.PathAndQuery)}");
        using var answer = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken);
        return answer.StatusCode;
    }
}
