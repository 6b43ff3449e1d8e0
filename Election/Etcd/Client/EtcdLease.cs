using AspireElection.Timing;
using Etcdserverpb;
using Grpc.Core;

namespace AspireElection.Stores.Etcd;

/// <summary>Operations on etcd leases, whose TTL is in whole seconds.</summary>
internal static class EtcdLease
{
    public static long SecondsOf(TimeSpan lease) => (long)Math.Ceiling(lease.TotalSeconds);

    /// <summary>
    /// Creates a lease for the duration, rounded up to seconds. Throws if the server grants a longer one.
    /// </summary>
    public static async ValueTask<(long Id, long SentAt)> GrantAsync(this EtcdCalls calls, TimeSpan duration, CancellationToken cancellationToken)
    {
        var wanted = new LeaseGrantRequest { TTL = SecondsOf(duration) };
        var answer = await calls.AskAsync((connection, head) => connection.Leases.LeaseGrantAsync(wanted, head).ResponseAsync, RequestBound.Of(duration), cancellationToken);
        var granted = answer.Content;
        if (granted.TTL <= wanted.TTL)
            return (granted.ID, answer.SentAt);
        await calls.RevokeAsync(granted.ID);
        throw calls.LeaseTooShort(granted.TTL, duration);
    }

    /// <summary>
    /// Renews a lease. Returns the timestamp at which the request was sent, or null if the lease no longer exists.
    /// </summary>
    public static async ValueTask<long?> KeepAliveAsync(this EtcdCalls calls, long lease, TimeSpan bound, CancellationToken cancellationToken)
    {
        var kept = await calls.AskAsync(KeepAlive(lease, calls.Clock), bound, cancellationToken);
        return kept.Content.TTL > 0 ? kept.SentAt : null;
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
    public static async ValueTask<(Answer<TxnResponse> Done, long? KeptAt)> DoAndKeepAsync(
        this EtcdCalls calls, Txn step, long lease, TimeSpan bound, CancellationToken cancellationToken, Func<Answer<TxnResponse>, bool>? isHeld = null)
    {
        var keeping = calls.TryKeepAliveAsync(lease, bound, cancellationToken);
        var done = await calls.DoAsync(step, cancellationToken, bound);
        // A leader whose key is gone must step down now, not one round trip later.
        if (isHeld?.Invoke(done) == false)
            return (done, null);
        if (await keeping is { } beside && WasKeptBeside(beside, done))
            return (done, Math.Min(beside.SentAt, done.SentAt));
        var after = await calls.AskAsync(KeepAlive(lease, calls.Clock), bound, cancellationToken, only: done.Connection);
        return (done, after.Content.TTL > 0 ? done.SentAt : null);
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
    public static bool WasKeptBeside(Answer<LeaseKeepAliveResponse> kept, Answer<TxnResponse> done) =>
        kept.Content is { TTL: > 0, Header: { } then } && done.Content.Header is { RaftTerm: > 0 } now && then.RaftTerm >= now.RaftTerm &&
        // One connection may go through a load balancer to several members.
        kept.Connection == done.Connection && then.MemberId == now.MemberId;

    /// <summary>Returns whether the lease still exists.</summary>
    public static async ValueTask<bool> LivesAsync(this EtcdCalls calls, long lease, TimeSpan bound, CancellationToken cancellationToken)
    {
        var asked = new LeaseTimeToLiveRequest { ID = lease };
        var answer = await calls.AskAsync((connection, head) => connection.Leases.LeaseTimeToLiveAsync(asked, head).ResponseAsync, bound, cancellationToken);
        // The TTL is 0 during the last second, and -1 once the lease is gone.
        return answer.Content.TTL >= 0;
    }

    /// <summary>
    /// Revokes a lease and deletes its keys. If the server is unavailable, the lease expires instead.
    /// </summary>
    public static async ValueTask RevokeAsync(this EtcdCalls calls, long lease)
    {
        try
        {
            var revoked = new LeaseRevokeRequest { ID = lease };
            await calls.AskAsync((connection, head) => connection.Leases.LeaseRevokeAsync(revoked, head).ResponseAsync, RequestBound.Leaving, CancellationToken.None);
        }
        catch (StoreUnavailableException)
        {
            // The lease is already gone, or it will expire because it is no longer renewed.
        }
    }

    /// <summary>
    /// Sends a keep-alive, and returns null if it fails. The concurrent transaction either reports the same error or
    /// succeeds without it.
    /// </summary>
    private static async Task<Answer<LeaseKeepAliveResponse>?> TryKeepAliveAsync(this EtcdCalls calls, long lease, TimeSpan bound, CancellationToken cancellationToken)
    {
        try
        {
            return await calls.AskAsync(KeepAlive(lease, calls.Clock), bound, cancellationToken);
        }
        catch (Exception exception) when (exception is StoreUnavailableException or OperationCanceledException)
        {
            return null;
        }
    }

    /// <summary>Sends one keep-alive on a new stream. The response has no TTL if the lease no longer exists.</summary>
    private static Func<EtcdConnection, CallOptions, Task<LeaseKeepAliveResponse>> KeepAlive(long lease, TimeProvider clock) => async (connection, head) =>
    {
        var stream = connection.Leases.LeaseKeepAlive(head);
        try
        {
            await stream.RequestStream.WriteAsync(new LeaseKeepAliveRequest { ID = lease }, head.CancellationToken);
            if (!await stream.ResponseStream.MoveNext(head.CancellationToken))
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
    /// etcd counts a canceled stream as a failed request, and ends a half-closed one with OK. The half-close must
    /// follow the response, because etcd's gRPC proxy drops pending responses when it arrives.
    /// </summary>
    private static async Task CloseAsync(AsyncDuplexStreamingCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> stream, TimeProvider clock)
    {
        using (stream)
            await DrainAsync().CompletesWithinAsync(RequestBound.Longest, clock);

        async Task DrainAsync()
        {
            try
            {
                await stream.RequestStream.CompleteAsync();
                await stream.ResponseStream.MoveNext(CancellationToken.None);
            }
            catch (Exception)
            {
                // The response is valid however the stream ends.
            }
        }
    }
}
