using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text;
using AspireElection.Hosting;
using AspireElection.Timing;
using Microsoft.AspNetCore.Http.Extensions;

namespace AspireElection.AspNetCore.Admin;

/// <summary>
/// Checks that the sender of a request has the admin token. This is the server side of the
/// <see cref="CommandSignature"/> protocol.
/// </summary>
internal sealed class AdminAuthenticator(string token)
{
    private const string BearerPrefix = "Bearer ";

    private readonly NonceStore _nonces = new(BootClock.Instance);

    /// <summary>Gets the token, with which this host's election page signs its commands.</summary>
    public string Token => token;

    /// <summary>Returns the authenticator of an election, or null if its failover tests are not enabled.</summary>
    public static AdminAuthenticator? Find(IServiceProvider services, string election) =>
        // The container caches every key that it is asked for, and this one can come from a request.
        ElectionName.AllOf(services).Contains(election) ? services.GetKeyedService<AdminAuthenticator>(election) : null;

    /// <summary>Issues a nonce that the client can use to sign one admin command.</summary>
    public string IssueNonce() => _nonces.Issue();

    /// <summary>Returns whether the admin request is signed for this node. Consumes the request's nonce.</summary>
    public bool HasSignature(HttpRequest request, CandidateId node)
    {
        if (!AuthenticationHeaderValue.TryParse(request.Headers.Authorization, out var header)
            || header.Scheme != CommandSignature.Scheme
            || header.Parameter?.Split(':') is not [var nonce, var signature])
        {
            return false;
        }

        var target = $"{node.NodeId}#{node.InstanceId}";
        var expected = CommandSignature.ComputeSignature(token, nonce, target, request.GetEncodedPathAndQuery());
        return _nonces.TryConsume(nonce) && FixedTimeEquals(signature, expected);
    }

    /// <summary>Returns whether the request carries the admin token itself as a bearer token.</summary>
    public bool HasBearerToken(HttpRequest request)
    {
        var header = request.Headers.Authorization.ToString();
        return header.StartsWith(BearerPrefix, StringComparison.OrdinalIgnoreCase)
            && FixedTimeEquals(header[BearerPrefix.Length..].Trim(), token);
    }

    /// <summary>Compares hashes, so that the timing reveals neither the content nor the length of a secret.</summary>
    private static bool FixedTimeEquals(string actual, string expected) => CryptographicOperations.FixedTimeEquals(
        SHA256.HashData(Encoding.UTF8.GetBytes(actual)), SHA256.HashData(Encoding.UTF8.GetBytes(expected)));
}
