using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text.Json;
using k8s.Autorest;
using k8s.Exceptions;

namespace AspireElection.Stores.Kubernetes;

/// <summary>Says in one line what is wrong with an API server. Never a token.</summary>
internal static class KubernetesTrouble
{
    public const string Role = "grant it the verbs create, list, watch and patch on leases, as in deploy/kubernetes/role.yaml";

    public static bool Explains(Exception exception) =>
        exception is HttpOperationException or HttpRequestException or IOException or JsonException or TimeoutException or ObjectDisposedException
            or FormatException or SocketException or KubeConfigException or UnauthorizedAccessException or AggregateException;

    public static StoreUnavailableException Of(Uri server, string space, Exception exception, TimeSpan bound) =>
        new($"kubernetes {server.GetLeftPart(UriPartial.Authority)} {Found(space, exception, bound)}", exception)
        {
            RightIsMissing = exception is HttpOperationException { Response.StatusCode: HttpStatusCode.Forbidden },
        };

    private static string Found(string space, Exception exception, TimeSpan bound)
    {
        for (Exception? inner = exception; inner is not null; inner = inner.InnerException)
        {
            if (inner is AuthenticationException)
                return "broke off the TLS handshake; correct the certificate authority of the kubeconfig";
            if (inner is SocketException { SocketErrorCode: var error } && exception is HttpRequestException)
                return $"is not reachable ({error}); start it, or correct its address";
        }

        return exception switch
        {
            HttpOperationException refused => Refused(space, refused.Response.StatusCode, Words(refused)),
            TimeoutException => string.Create(
                CultureInfo.InvariantCulture, $"did not answer within {bound.TotalMilliseconds:0} ms; look whether it is overloaded, stopped or cut off"),
            HttpRequestException { HttpRequestError: HttpRequestError.NameResolutionError } => "is not known by its name; correct its address",
            ObjectDisposedException => "cannot be asked any more, because its store was disposed; stop the election before its store",
            JsonException or FormatException => "answers what is no API server's; correct its address",
            UnauthorizedAccessException or FileNotFoundException or DirectoryNotFoundException or AggregateException =>
                "cannot be asked, because the token of the service account cannot be read; look at its file",
            _ => "broke the line; look whether it is stopped",
        };
    }

    private static string Refused(string space, HttpStatusCode status, string words) => status switch
    {
        HttpStatusCode.Unauthorized => "refused the credentials (401); renew the token or the certificate of this node",
        HttpStatusCode.Forbidden => $"refused this node a right: {words}; {Role}",
        HttpStatusCode.NotFound => $"has no namespace '{space}', or no Leases; create it, or correct its name ({words})",
        HttpStatusCode.TooManyRequests => "has too many requests to bear (429); look at its load",
        >= HttpStatusCode.InternalServerError => $"cannot do what is asked ({(int)status}: {words}); look at it and at the etcd behind it",
        _ => $"refused a request ({(int)status}: {words})",
    };

    /// <summary>What the server says of its refusal.</summary>
    private static string Words(HttpOperationException refused)
    {
        try
        {
            using var json = JsonDocument.Parse(refused.Response.Content);
            if (json.RootElement.TryGetProperty("message", out var message))
                return ForeignText.Line(message.GetString()) ?? "no reason";
        }
        catch (Exception exception) when (exception is JsonException or InvalidOperationException or ArgumentNullException)
        {
            // A proxy's, perhaps.
        }

        return ForeignText.Line(refused.Response.Content, 100) ?? "no reason";
    }
}
