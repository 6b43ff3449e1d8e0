using Etcdserverpb;
using Grpc.Core;

namespace AspireElection.Stores.Etcd;

/// <summary>A connection to one etcd member. It carries all requests and watches, and closing it ends them.</summary>
/// <param name="member">The index of the etcd member in the configured endpoints.</param>
/// <param name="invoker">Invokes the gRPC calls.</param>
internal abstract class EtcdConnection(int member, CallInvoker invoker) : IDisposable
{
    public int Member => member;

    public KV.KVClient Keys { get; } = new(invoker);

    public Lease.LeaseClient Leases { get; } = new(invoker);

    public Watch.WatchClient Watches { get; } = new(invoker);

    public Auth.AuthClient Users { get; } = new(invoker);

    /// <summary>
    /// Returns the member's time with a resolution of one second, or null if it does not respond in time. This is a
    /// separate request because gRPC responses carry no time.
    /// </summary>
    public abstract Task<DateTimeOffset?> GetTimeAsync(TimeSpan timeout, TimeProvider clock);

    public abstract void Dispose();
}
