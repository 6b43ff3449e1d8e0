using System.Net;

namespace AspireElection.Dashboard.Nodes;

/// <summary>Describes why a node did not accept a command, without quoting its untrusted response.</summary>
internal static class NodeErrors
{
    public const string NotLeader = "rejected: the node is not the leader";

    public static string NotLoopback(string? address) => address is null
        ? "not sent: the node has no address"
        : $"not sent: the address {address} is not a loopback address";

    public static string Rejection(HttpStatusCode status) => status switch
    {
        HttpStatusCode.Conflict => NotLeader,
        HttpStatusCode.NotFound => "rejected: the node runs an earlier release",
        HttpStatusCode.Unauthorized =>
            "rejected: the node has another token than this page, or another process has taken its address",
        _ => $"rejected: the node returned HTTP {(int)status}",
    };

    public static string Describe(Exception exception, Uri baseUrl) => exception switch
    {
        HttpRequestException { StatusCode: HttpStatusCode.NotFound } =>
            $"{baseUrl.Authority} has no failover tests; it needs AddFailoverTests with a token, and MapFailoverTests",
        HttpRequestException { StatusCode: >= HttpStatusCode.MultipleChoices and < HttpStatusCode.BadRequest } =>
            $"{baseUrl.Authority} redirected the request; if it redirects to HTTPS, list its HTTPS URL first",
        HttpRequestException { StatusCode: { } status } => $"{baseUrl.Authority} returned HTTP {(int)status}",
        HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError } =>
            $"{baseUrl.Authority} refused the connection",
        HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError } =>
            $"the TLS handshake with {baseUrl.Authority} failed; check that its certificate is trusted",
        OperationCanceledException => $"{baseUrl.Authority} timed out",
        _ => $"{baseUrl.Authority} returned an invalid response",
    };
}
