using System.Net;

namespace AspireElection.Dashboard.Nodes;

/// <summary>Describes why a worker did not accept a command, without quoting its untrusted response.</summary>
internal static class NodeErrors
{
    public static string NotLoopback(string? address) => $"the address {address ?? "(none)"} is not a loopback address";

    public static string Rejection(HttpStatusCode status) => status switch
    {
        HttpStatusCode.Conflict => "rejected: the node is not the leader (409)",
        HttpStatusCode.Unauthorized =>
            $"rejected: the node and the election page have different values of {PageSettings.WorkersToken} (401)",
        HttpStatusCode.NotFound => $"rejected: the node was started without {PageSettings.WorkersToken} (404)",
        _ => $"rejected: the node returned HTTP {(int)status}",
    };

    public static string Describe(Exception exception, Uri baseUrl) => exception switch
    {
        HttpRequestException { StatusCode: { } status } =>
            $"{baseUrl.Authority} returned HTTP {(int)status}, which is not a worker's response",
        HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError } =>
            $"{baseUrl.Authority} refused the connection",
        OperationCanceledException => $"{baseUrl.Authority} timed out",
        _ => $"{baseUrl.Authority} returned an invalid response",
    };
}
