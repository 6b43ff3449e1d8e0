using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text.Json;
using k8s.Autorest;
using k8s.Exceptions;

namespace AspireElection.Stores.Kubernetes;

/// <summary>Describes a failed request in one line: the server, its own message, and what to do.</summary>
internal static class KubernetesErrors
{
    private const string GrantAdvice =
        "grant it the verbs create, list, watch and patch on leases, as in deploy/kubernetes/role.yaml";

    /// <summary>Whether an exception is a failure of the request, as opposed to a defect.</summary>
    public static bool IsExpected(Exception exception) =>
        exception is HttpOperationException or HttpRequestException or IOException or JsonException or TimeoutException
            or ObjectDisposedException or FormatException or SocketException or KubeConfigException
            or UnauthorizedAccessException or AggregateException;

    /// <summary>Returns the address of a server without the credentials that it may contain.</summary>
    public static string FormatAddress(Uri server) => $"{server.Scheme}://{server.Authority}";

    public static StoreUnavailableException Create(
        Uri server, string namespaceName, Exception failure, TimeSpan timeout)
    {
        if (failure is HttpOperationException httpError)
            failure = ErrorResponse.WithoutCredentials(httpError);
        return new($"kubernetes {FormatAddress(server)} {Describe(server, namespaceName, failure, timeout)}", failure)
        {
            IsDenied = failure is HttpOperationException
            {
                Response.StatusCode: HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden,
            },
        };
    }

    /// <summary>Creates the exception for an access review that denied one or more verbs.</summary>
    public static StoreUnavailableException Denied(Uri server, string namespaceName, string[] verbs, string? reason) =>
        new(
            $"kubernetes {FormatAddress(server)} does not allow this node to {string.Join(", ", verbs)} leases " +
            $"in namespace '{namespaceName}'{(reason is null ? "" : $" ({UntrustedText.Line(reason)})")}; " +
            $"{GrantAdvice}");

    private static string Describe(Uri server, string namespaceName, Exception failure, TimeSpan timeout)
    {
        var cause = UntrustedText.Line(failure.GetBaseException().Message.ReplaceLineEndings(" ").TrimEnd('.', ' '));
        return failure switch
        {
            HttpOperationException httpError => DescribeHttpError(namespaceName, httpError),
            TimeoutException => string.Create(
                CultureInfo.InvariantCulture,
                $"did not respond within {timeout.TotalMilliseconds:0} ms; " +
                $"check whether it is overloaded, stopped or unreachable"),
            HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError } =>
                DescribeHandshake(failure.InnerException, cause),
            HttpRequestException { HttpRequestError: HttpRequestError.NameResolutionError } =>
                $"cannot be resolved ({cause}); check the host name and DNS",
            HttpRequestException { InnerException: SocketException { SocketErrorCode: var error } } =>
                $"is not reachable ({error}); start it, or correct its address",
            ObjectDisposedException =>
                "cannot be called, because the client was disposed; stop the election before disposing its store",
            JsonException or FormatException or
                HttpRequestException { HttpRequestError: HttpRequestError.InvalidResponse } =>
                $"does not respond like an API server ({cause}); correct its address",
            UnauthorizedAccessException or FileNotFoundException or DirectoryNotFoundException or AggregateException =>
                $"cannot be called, because this node's token cannot be read ({cause}); check the token file",
            KubeConfigException =>
                $"cannot be called, because this node's credentials cannot be obtained ({cause}); check the kubeconfig",
            // With TLS 1.3, the alert about a client certificate arrives after the handshake has completed.
            _ when IsClientCertificateAlert(cause) => DescribeHandshake(null, cause),
            _ when server.Scheme == Uri.UriSchemeHttp =>
                $"closed the connection ({cause}); use https:// if it requires TLS",
            _ => $"closed the connection ({cause}); check whether it is restarting, and any proxy in front of it",
        };
    }

    private static bool IsClientCertificateAlert(string cause) =>
        Contains(cause, "alert") && (Contains(cause, "certificate") || Contains(cause, "unknown ca"));

    /// <summary>
    /// Describes a failed TLS handshake. .NET exposes the reason only as an enum name in the exception message.
    /// </summary>
    private static string DescribeHandshake(Exception? handshake, string cause)
    {
        var reason = (handshake as AuthenticationException)?.GetBaseException().Message ?? "";
        if (IsClientCertificateAlert(cause))
            return $"rejected the TLS connection ({cause}); check the client certificate in the kubeconfig";
        if (Contains(reason, "NameMismatch"))
        {
            return $"presented a TLS certificate that is not valid for the host name ({cause}); " +
                "connect by a name in the certificate, or set tls-server-name in the kubeconfig";
        }

        return Contains(reason, "remote certificate")
            ? $"presented a TLS certificate that is not trusted ({cause}); " +
                "check certificate-authority in the kubeconfig, and the certificate's names and expiry"
            : $"failed the TLS handshake ({cause}); check that this port serves TLS, and whether it is restarting";
    }

    private static string DescribeHttpError(string namespaceName, HttpOperationException httpError)
    {
        var message = ErrorResponse.GetMessage(httpError);
        var advice = httpError.Response.StatusCode switch
        {
            HttpStatusCode.BadRequest when Contains(message, "HTTPS") => "use https:// in its address",
            HttpStatusCode.Unauthorized =>
                "unless it is still starting, renew or correct this node's token or client certificate",
            // The authorizer's message is 'User "name" cannot list resource ...'. Admission control also uses 403.
            HttpStatusCode.Forbidden when Contains(message, "User \"") && Contains(message, " cannot ") =>
                $"unless it is still starting, this node lacks a permission; {GrantAdvice}",
            HttpStatusCode.Forbidden => $"check the quotas, admission rules and state of namespace '{namespaceName}'",
            HttpStatusCode.NotFound => $"check that namespace '{namespaceName}' exists and that this is an API server",
            HttpStatusCode.TooManyRequests => "unless it is starting or stopping, check its load",
            >= HttpStatusCode.InternalServerError => "check the API server and its etcd",
            _ => "check its address and its log",
        };
        return $"refused a request ({(int)httpError.Response.StatusCode}: {message}); {advice}";
    }

    private static bool Contains(string text, string part) => text.Contains(part, StringComparison.Ordinal);
}
