using System.Globalization;
using System.Net.Sockets;
using System.Security.Authentication;
using Grpc.Core;

namespace AspireElection.Stores.Etcd;

/// <summary>
/// What a failed request means: for the next one, and in one line for people, never with the password. It is decided by gRPC's status codes, which
/// are the same in all versions of etcd; their words are not.
/// </summary>
internal static class EtcdTrouble
{
    private const string NoHandshake = "broke off the TLS handshake; write http:// if it speaks no TLS, or look at its log";

    public static bool Explains(Exception exception) => exception is RpcException or OperationCanceledException or ObjectDisposedException;

    /// <summary>Whether the server answered, with a refusal.</summary>
    public static bool IsRefusal(Exception exception) => exception is RpcException { Status.DebugException: null, StatusCode: not StatusCode.Cancelled };

    /// <summary>Whether another member may answer, because the trouble is with this one: it is away, a learner, without a leader.</summary>
    public static bool IsOfMember(Exception exception) => exception is not RpcException
    {
        StatusCode: StatusCode.InvalidArgument or StatusCode.NotFound or StatusCode.AlreadyExists or StatusCode.OutOfRange or
            StatusCode.PermissionDenied or StatusCode.Unauthenticated or StatusCode.ResourceExhausted
    };

    /// <summary>Whether the same member may answer in a moment, as when a new leader of etcd is being elected.</summary>
    public static bool MayPass(Exception exception) => IsRefusal(exception) && exception is RpcException { StatusCode: StatusCode.Unavailable };

    public static StoreUnavailableException Of(EtcdOptions options, Exception exception, TimeSpan bound) =>
        new($"etcd {options} {Found(exception, bound)}", exception);

    private static string Found(Exception exception, TimeSpan bound)
    {
        var http = exception as HttpRequestException;
        for (Exception? inner = exception; inner is not null; inner = inner.InnerException)
        {
            http ??= inner as HttpRequestException;
            if (inner is AuthenticationException handshake)
                return Handshake(handshake);
            if (inner is SocketException { SocketErrorCode: var error } && http is { HttpRequestError: HttpRequestError.ConnectionError })
                return $"is not reachable ({error}); start it, or correct its address";
        }

        return exception switch
        {
            TimeoutException => string.Create(
                CultureInfo.InvariantCulture, $"did not answer within {bound.TotalMilliseconds:0} ms; look whether it is overloaded, stopped or cut off"),
            _ when http is { HttpRequestError: HttpRequestError.NameResolutionError } => "is not known by its name; correct its address",
            _ when http is { HttpRequestError: HttpRequestError.SecureConnectionError } => NoHandshake,
            _ when http is not null => "broke the line, or is no etcd; write https:// if it wants TLS, give it a client certificate if it wants one, or look whether it is stopped",
            LoginRefusedException { StatusCode: StatusCode.InvalidArgument } => "refused the user or the password; correct them in the connection string",
            LoginRefusedException => "knows no users; take user and password out of the connection string, or enable its authentication",
            RpcException refused => Refused(refused.Status),
            _ => "cannot be asked any more, because its store was disposed; stop the election before its store",
        };
    }

    private static string Handshake(AuthenticationException handshake) =>
        handshake.Message.Contains("frame", StringComparison.OrdinalIgnoreCase) ? NoHandshake
        : handshake.InnerException is not null ? "broke off the TLS handshake; give it a client certificate (CertificateFile, KeyFile) if it wants one"
        : "shows a TLS certificate that is not trusted; correct its name, or name who signed it (CaFile)";

    private static string Refused(Status status)
    {
        var said = $"{status.StatusCode}: {ForeignText.Line(status.Detail, 200)}";
        return status.StatusCode switch
        {
            StatusCode.PermissionDenied => "refused this user a key (permission denied); grant its role readwrite on the prefixes 'election:' and '<election name>/'",
            StatusCode.NotFound => "has ended the lease of this candidate, which was silent for too long or was revoked; it stands again",
            StatusCode.InvalidArgument => $"refused a request ({said}); set a user and a password if it wants them, keep fewer entries in a log if one is too large",
            StatusCode.ResourceExhausted => $"has no room ({said}); compact and defragment it and disarm the alarm if it is out of space, else look at its load",
            StatusCode.Unavailable => $"cannot answer ({said}); start more of its members, or look at their lines to each other",
            _ => $"refused a request ({said}); look at the state of its members, at its version (3.4 or later) and its log",
        };
    }
}
