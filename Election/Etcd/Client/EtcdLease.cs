using AspireElection.Timing;
using Etcdserverpb;
using Grpc.Core;

namespace AspireElection.Stores.Etcd;

/// <summary>Operations on etcd leases, whose TTL is in whole seconds.</summary>
internal static class EtcdLease
{
    public static long ToSeconds(TimeSpan leaseDuration) => (long)Math.Ceiling(leaseDuration.TotalSeconds);

    /// <summary>
    /// Creates a lease for the duration, rounded up to seconds. Throws if the server grants a longer one.
    /// </summary>
    public static async ValueTask<(long Id, long SentAt)> GrantAsync(
        this EtcdClient client, TimeSpan duration, CancellationToken cancellationToken)
    {
        var request = new LeaseGrantRequest { TTL = ToSeconds(duration) };
        var response = await client.SendAsync(
            (connection, callOptions) => connection.Leases.LeaseGrantAsync(request, callOptions).ResponseAsync,
            RequestTimeout.ForLease(duration),
            cancellationToken);
        var granted = response.Content;
        if (granted.TTL <= request.TTL)
            return (granted.ID, response.SentAt);
        await client.RevokeAsync(granted.ID);
        throw client.CreateLeaseTooShortError(granted.TTL, duration);
    }

    /// <summary>
    /// Renews a lease. Returns the timestamp at which the request was sent, or null if the lease no longer exists.
    /// </summary>
    public static async ValueTask<long?> KeepAliveAsync(
        this EtcdClient client, long leaseId, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var keepAlive = await client.SendAsync(KeepAlive(leaseId, client.Clock), timeout, cancellationToken);
        return keepAlive.Content.TTL > 0 ? keepAlive.SentAt : null;
    }

    /// <summary>
    /// Executes a transaction and renews a lease. A keep-alive alone proves nothing: a stalled former etcd leader may
    /// respond to it locally, while the other members have elected a new leader and let the lease expire. Only a member
    /// that can reach the majority completes a transaction. If the same member then handles the keep-alive, it can only
    /// have been replaced after the transaction, and a new etcd leader resets every lease to its full TTL.
    /// </summary>
    /// <returns>
    /// The response, and the timestamp from which the lease is valid for its full duration. The timestamp is null if
    /// the lease no longer exists, or if <c>isHeld</c> rejects the transaction's result.
    /// </returns>
    public static async ValueTask<(EtcdResponse<TxnResponse> Response, long? RenewedAt)> ExecuteAndKeepAliveAsync(
        this EtcdClient client,
        Txn transaction,
        long leaseId,
        TimeSpan timeout,
        CancellationToken cancellationToken,
        Func<EtcdResponse<TxnResponse>, bool>? isHeld = null)
    {
        var keepAliveTask = client.TryKeepAliveAsync(leaseId, timeout, cancellationToken);
        var executed = await client.ExecuteAsync(transaction, cancellationToken, timeout);
        // A leader whose etcd key has been deleted must step down now, not one round trip later.
        if (isHeld?.Invoke(executed) == false)
            return (executed, null);
        if (await keepAliveTask is { } concurrent && IsConcurrentKeepAliveValid(concurrent, executed))
            return (executed, Math.Min(concurrent.SentAt, executed.SentAt));
        var after = await client.SendAsync(
            KeepAlive(leaseId, client.Clock), timeout, cancellationToken, pinnedConnection: executed.Connection);
        return (executed, after.Content.TTL > 0 ? executed.SentAt : null);
    }

    /// <summary>
    /// Returns whether a keep-alive that ran concurrently with a transaction proves that the lease is valid for its
    /// full duration, counted from the earlier of the two requests.
    /// </summary>
    /// <remarks>
    /// Both responses carry the Raft term up to which their member had applied its log: the keep-alive's from before it
    /// was forwarded to the etcd leader, the transaction's from after it completed. A write was in the log before any
    /// later etcd leader was elected, and a read was confirmed by a majority that had no later leader yet. A later
    /// leader resets every lease to its full TTL. Therefore, only a keep-alive from an earlier Raft term proves
    /// nothing.
    /// </remarks>
    public static bool IsConcurrentKeepAliveValid(
        EtcdResponse<LeaseKeepAliveResponse> keepAlive, EtcdResponse<TxnResponse> executed) =>
        keepAlive.Content is { TTL: > 0, Header: { } keepAliveHeader } &&
        executed.Content.Header is { RaftTerm: > 0 } transactionHeader &&
        keepAliveHeader.RaftTerm >= transactionHeader.RaftTerm &&
        // One connection may go through a load balancer to several members.
        keepAlive.Connection == executed.Connection && keepAliveHeader.MemberId == transactionHeader.MemberId;

    /// <summary>Returns whether the lease still exists.</summary>
    public static async ValueTask<bool> LeaseExistsAsync(
        this EtcdClient client, long leaseId, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var request = new LeaseTimeToLiveRequest { ID = leaseId };
        var response = await client.SendAsync(
            (connection, callOptions) => connection.Leases.LeaseTimeToLiveAsync(request, callOptions).ResponseAsync,
            timeout,
            cancellationToken);
        // The TTL is 0 during the last second, and -1 once the lease is gone.
        return response.Content.TTL >= 0;
    }

    /// <summary>
    /// Revokes a lease and deletes its keys. If the server is unavailable, the lease expires instead.
    /// </summary>
    public static async ValueTask RevokeAsync(this EtcdClient client, long leaseId)
    {
        try
        {
            var request = new LeaseRevokeRequest { ID = leaseId };
            await client.SendAsync(
                (connection, callOptions) => connection.Leases.LeaseRevokeAsync(request, callOptions).ResponseAsync,
                RequestTimeout.Cleanup,
                CancellationToken.None);
        }
        catch (StoreUnavailableException)
        {
            // The lease is already gone, or it will expire because it is no longer renewed.
        }
    }

    /// <summary>
    /// Sends a keep-alive, and returns null if it fails. The concurrent transaction either reports the same error or
    /// succeeds without the keep-alive.
    /// </summary>
    private static async Task<EtcdResponse<LeaseKeepAliveResponse>?> TryKeepAliveAsync(
        this EtcdClient client, long leaseId, TimeSpan timeout, CancellationToken cancellationToken)
    {
        try
        {
            return await client.SendAsync(KeepAlive(leaseId, client.Clock), timeout, cancellationToken);
        }
        catch (Exception exception) when (exception is StoreUnavailableException or OperationCanceledException)
        {
            return null;
        }
    }

    /// <summary>Sends one keep-alive on a new stream. The response has no TTL if the lease no longer exists.</summary>
    private static Func<EtcdConnection, CallOptions, Task<LeaseKeepAliveResponse>> KeepAlive(
        long leaseId, TimeProvider clock) => async (connection, callOptions) =>
    {
        var stream = connection.Leases.LeaseKeepAlive(callOptions);
        try
        {
            await stream.RequestStream.WriteAsync(
                new LeaseKeepAliveRequest { ID = leaseId }, callOptions.CancellationToken);
            if (!await stream.ResponseStream.MoveNext(callOptions.CancellationToken))
                throw new RpcException(new Status(StatusCode.Unavailable, "the keep-alive ended without a response"));
        }
        catch
        {
            stream.Dispose();
            throw;
        }

        var response = stream.ResponseStream.Current;
        _ = CloseAsync(stream, clock);
        return response;
    };

    /// <summary>
    /// Half-closes a keep-alive stream, because etcd counts a canceled stream as a failed request. The half-close must
    /// follow the response, because it makes etcd's gRPC proxy drop pending responses.
    /// </summary>
    private static async Task CloseAsync(
        AsyncDuplexStreamingCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> stream, TimeProvider clock)
    {
        using (stream)
            await DrainAsync().CompletesWithinAsync(RequestTimeout.Max, clock);

        async Task DrainAsync()
        {
            try
            {
                await stream.RequestStream.CompleteAsync();
                await stream.ResponseStream.MoveNext(CancellationToken.None);
            }
            catch (Exception)
            {
                // The keep-alive response has already been received, and is valid however the stream ends.
            }
        }
    }
}
