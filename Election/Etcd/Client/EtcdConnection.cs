using Etcdserverpb;
using Grpc.Core;

namespace AspireElection.Stores.Etcd;

/// <summary>The one connection to a member: all requests and watches go over it, and end with it.</summary>
/// <param name="member">Which of the endpoints.</param>
/// <param name="calls">Makes them.</param>
internal abstract class EtcdConnection(int member, CallInvoker calls) : IDisposable
{
    public int Member => member;

    public KV.KVClient Keys { get; } = new(calls);

    public Lease.LeaseClient Leases { get; } = new(calls);

    public Watch.WatchClient Watches { get; } = new(calls);

    public Auth.AuthClient Users { get; } = new(calls);

    /// <summary>The second of the member's clock, because gRPC tells no time. Null where it does not answer in time.</summary>
    public abstract Task<DateTimeOffset?> TimeAsync(TimeSpan bound, TimeProvider clock);

    public abstract void Dispose();
}
