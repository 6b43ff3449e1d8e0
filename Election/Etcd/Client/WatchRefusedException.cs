using Etcdserverpb;
using Grpc.Core;

namespace AspireElection.Stores.Etcd;

/// <summary>The server refused the credentials of a watch, which it reports in a response, not in a status.</summary>
internal sealed class WatchRefusedException(StatusCode code, string reason) : RpcException(new Status(code, reason))
{
    public static void ThrowIfRefused(WatchResponse response)
    {
        if (!response.Canceled)
            return;
        if (EtcdMessages.IsPermissionDenied(response.CancelReason))
            throw new WatchRefusedException(StatusCode.PermissionDenied, response.CancelReason);
        if (EtcdMessages.IsAboutCredentials(response.CancelReason))
            throw new WatchRefusedException(StatusCode.Unauthenticated, response.CancelReason);
    }
}
