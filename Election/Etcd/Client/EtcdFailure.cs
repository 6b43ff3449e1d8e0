using Grpc.Core;

namespace AspireElection.Stores.Etcd;

/// <summary>
/// Classifies a failed request by its gRPC status code, to decide whether to retry it and on which etcd member.
/// </summary>
internal static class EtcdFailure
{
    /// <summary>Whether an exception is a failure of the request, as opposed to a defect.</summary>
    /// <remarks>gRPC does not wrap the transport's exception if a connection breaks during a stream's write.</remarks>
    public static bool IsExpected(Exception exception) => exception is
        RpcException or IOException or HttpRequestException or OperationCanceledException or ObjectDisposedException;

    /// <summary>Whether the server responded with an error.</summary>
    public static bool IsRefusal(Exception exception) =>
        exception is RpcException { Status.DebugException: null, StatusCode: not StatusCode.Cancelled };

    /// <summary>
    /// Whether another etcd member may succeed, because the failed one is down, a learner or without a leader.
    /// </summary>
    public static bool IsMemberSpecific(Exception exception) => exception is not RpcException
    {
        StatusCode: StatusCode.InvalidArgument or StatusCode.NotFound or StatusCode.AlreadyExists or
            StatusCode.OutOfRange or StatusCode.PermissionDenied or StatusCode.Unauthenticated or
            StatusCode.ResourceExhausted
    };

    /// <summary>
    /// Whether a retry on the same etcd member may succeed shortly, for example after etcd has elected a leader.
    /// </summary>
    public static bool IsTransient(Exception exception) =>
        IsRefusal(exception) && exception is RpcException { StatusCode: StatusCode.Unavailable };
}
