using System.Globalization;
using System.Net.Sockets;
using System.Security.Authentication;
using Grpc.Core;

namespace AspireElection.Stores.Etcd;

/// <summary>Describes a failed request in one line: the server, its own message, and what to do.</summary>
internal sealed class EtcdErrors(EtcdOptions options, EtcdCertificates certificates)
{
    private const int MaxQuoteLength = 300;

    /// <param name="failures">The failure of each endpoint that was tried, by the endpoint's index.</param>
    /// <param name="last">The failure that ended the request.</param>
    /// <param name="timeout">How long the request was allowed to take.</param>
    public StoreUnavailableException Create(Exception?[] failures, Exception last, TimeSpan timeout)
    {
        // Endpoints can fail for different reasons, and the last endpoint tried is not necessarily the one to fix.
        var parts = options.Endpoints.Zip(failures)
            .Where(pair => pair.Second is not null)
            .Select(pair => $"{pair.First.Authority} {Describe(pair.First, pair.Second!, timeout)}");
        var message = options.Endpoints.Count == 1
            ? $"etcd {parts.Single()}"
            : $"etcd {options} failed: {string.Join(". ", parts)}";
        if (certificates.LastFailure is { } stale && !EtcdFailure.IsRefusal(last))
            message += $". The previous certificates are still in use, because {stale.Message}";
        if (last is RpcException echo && Mask(echo.Status.Detail) is var masked && masked != echo.Status.Detail)
            last = new RpcException(new Status(echo.StatusCode, masked, echo.Status.DebugException));
        return new StoreUnavailableException(message, last)
        {
            IsDenied = last is RpcException { Status.Detail: var detail } && EtcdMessages.IsDenial(detail),
        };
    }

    private static T? Find<T>(Exception? exception)
        where T : Exception
    {
        while (exception is not (null or T))
            exception = exception.InnerException;
        return (T?)exception;
    }

    private string Describe(Uri endpoint, Exception failure, TimeSpan timeout) => failure switch
    {
        TimeoutException => string.Create(
            CultureInfo.InvariantCulture,
            $"did not respond within {timeout.TotalMilliseconds:0} ms; " +
            $"check whether it is overloaded, stopped or unreachable"),
        RpcException refusal when EtcdFailure.IsRefusal(refusal) => DescribeRefusal(refusal),
        _ when Find<HttpRequestException>(failure) is not null || Find<IOException>(failure) is not null =>
            DescribeConnection(endpoint, failure),
        _ => $"was disconnected during the request ({Cause(failure)}), " +
            "because another request failed or the store was disposed",
    };

    private string DescribeConnection(Uri endpoint, Exception failure)
    {
        var cause = Cause(failure);
        // OpenSSL reports the alert that the server sent. With TLS 1.3 it arrives after the handshake has completed.
        if (cause.Contains("alert", StringComparison.Ordinal) &&
            (cause.Contains("certificate", StringComparison.Ordinal) ||
             cause.Contains("unknown ca", StringComparison.Ordinal)))
            return $"rejected the TLS connection ({cause}); {ClientCertificateAdvice}";
        if (Find<AuthenticationException>(failure) is { } handshake)
            return DescribeHandshake(endpoint, handshake.GetBaseException().Message, cause);

        // An IOException means that the connection had been established.
        if (Find<IOException>(failure) is null && Find<SocketException>(failure) is { SocketErrorCode: var error })
        {
            return error is SocketError.HostNotFound or SocketError.TryAgain or SocketError.NoData
                ? $"cannot be resolved ({cause}); check the host name and DNS"
                : $"is not reachable ({error}); start it, or correct its address";
        }

        var closed = $"closed the connection or is not an etcd server ({cause})";
        if (endpoint.Scheme == Uri.UriSchemeHttp)
            return $"{closed}; use https:// if it requires TLS, and check its log";
        return Find<HttpRequestException>(failure) is { HttpRequestError: HttpRequestError.ConnectionError }
            ? $"closed the connection during the TLS handshake ({cause}); use http:// if it does not use TLS, " +
                $"otherwise {ClientCertificateAdvice}"
            : $"{closed}; unless it was stopped, {ClientCertificateAdvice}";
    }

    /// <summary>
    /// Describes a failed TLS handshake. .NET exposes the reason only as an enum name in the exception message.
    /// </summary>
    private static string DescribeHandshake(Uri endpoint, string reason, string cause)
    {
        bool Has(string part) => reason.Contains(part, StringComparison.Ordinal);

        if (Has("NameMismatch"))
        {
            return $"presented a TLS certificate that is not valid for the host name '{endpoint.Host}' ({cause}); " +
                "connect by a name in the certificate, or add this name to it";
        }

        if (Has("UntrustedRoot") || Has("PartialChain") || Has("NotSignatureValid"))
        {
            return $"presented a TLS certificate that is not trusted ({cause}); " +
                "set CaFile to a file with the root certificate of its issuer";
        }

        if (Has("NotTimeValid"))
        {
            return $"presented a TLS certificate that has expired or is not valid yet ({cause}); " +
                "renew it, or correct this node's clock";
        }

        return Has("remote certificate")
            ? $"presented an invalid TLS certificate ({cause}); check the certificate and CaFile"
            : $"failed the TLS handshake ({cause}); use http:// if it does not use TLS, otherwise check its log";
    }

    private string ClientCertificateAdvice => options.CertificateFile is null
        ? "set CertificateFile and KeyFile if it requires a client certificate"
        : "check that the client certificate has not expired, that CertificateFile includes its intermediates, " +
            "and that etcd's --trusted-ca-file contains its root";

    private string DescribeRefusal(RpcException refusal)
    {
        var detail = refusal.Status.Detail;
        var advice = refusal.StatusCode switch
        {
            _ when refusal is LoginRefusedException => "correct Username and Password in the connection string",
            _ when EtcdMessages.IsTooLarge(detail) => "write smaller values, or keep fewer entries in a log",
            _ when EtcdMessages.IsAboutCredentials(detail) && options.Username is null =>
                "authentication is enabled, so set Username and Password in the connection string",
            _ when EtcdMessages.IsAboutCredentials(detail) =>
                "it rejects new tokens, so check that all members have the same --auth-token setting",
            StatusCode.PermissionDenied => "grant the user's role readwrite on the prefixes " +
                $"'{options.KeyPrefix}election:' and '{options.KeyPrefix}<election name>/'",
            StatusCode.NotFound => "this candidate's lease expired or was revoked, so it campaigns again",
            StatusCode.ResourceExhausted =>
                "if it is out of space, compact and defragment it and disarm the alarm; otherwise check its load",
            StatusCode.Unavailable => "check that a majority of its members are running and can reach each other",
            _ => "check that it is etcd 3.4 or later and a voting member, and check its log",
        };
        return $"refused a request ({refusal.StatusCode}: {OneLine(Mask(detail))}); {advice}";
    }

    private static string Cause(Exception failure) =>
        OneLine(failure.GetBaseException() is var root && root is RpcException rpc ? rpc.Status.Detail : root.Message);

    private static string OneLine(string message) =>
        UntrustedText.Line(message.ReplaceLineEndings(" ").TrimEnd('.', ' '), MaxQuoteLength);

    /// <summary>
    /// Masks the password in an error message, because a proxy can echo a request. etcd's own messages are left
    /// unmasked: they are constants, so masking would reveal a password that happens to be one of their words.
    /// </summary>
    private string Mask(string message) =>
        options.Password is { Length: > 0 } password && !message.Contains("etcdserver: ", StringComparison.Ordinal)
            ? message.Replace(password, "***", StringComparison.Ordinal)
            : message;
}
