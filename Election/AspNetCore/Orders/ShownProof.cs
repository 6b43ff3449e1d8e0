using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http.Extensions;

namespace AspireElection.AspNetCore.Orders;

/// <summary>The server side of the <see cref="DrillProof"/> protocol.</summary>
internal static class ShownProof
{
    /// <summary>Returns whether the request proves that its sender has the token. Consumes the nonce.</summary>
    public static bool IsRight(HttpRequest request, string token, GivenNumbers numbers, CandidateId node)
    {
        if (!AuthenticationHeaderValue.TryParse(request.Headers.Authorization, out var header) || header.Scheme != DrillProof.Scheme
            || header.Parameter?.Split(':') is not [var number, var code])
            return false;
        var right = DrillProof.CodeOf(token, number, $"{node.NodeId}#{node.InstanceId}", request.GetEncodedPathAndQuery());
        return numbers.TryTake(number) && CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(code), Encoding.UTF8.GetBytes(right));
    }
}
