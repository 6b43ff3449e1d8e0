using AspireElection.Timing;
using Etcdserverpb;
using Grpc.Core;

namespace AspireElection.Stores.Etcd;

/// <summary>Leases of the server, which count whole seconds.</summary>
internal static class EtcdLease
{
    public static long SecondsOf(TimeSpan lease) => (long)Math.Ceiling(lease.TotalSeconds);

    /// <summary>A new lease of the duration, rounded up to seconds; none where the server would give a longer one.</summary>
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

    /// <summary>When the request was sent that kept the lease; null when there is no such lease any more.</summary>
    public static async ValueTask<long?> KeepAliveAsync(this EtcdCalls calls, long lease, TimeSpan bound, CancellationToken cancellationToken)
    {
        var kept = await calls.AskAsync(KeepAlive(lease, calls.Clock), bound, cancellationToken);
        return kept.Content.TTL > 0 ? kept.SentAt : null;
    }

    /// <summary>
    /// Does a step and keeps a lease. A keep-alive alone proves nothing: a member that was etcd's leader and is stuck may answer it of itself,
    /// while the others have elected another and let the lease end. A step is answered only by who is in touch with the majority; the same
    /// member, asked next, is replaced after that step at the earliest, and a new leader gives each lease its whole duration again.
    /// </summary>
    /// <returns>
    /// From when on the lease lasts for its whole duration. Null if there is no such lease any more, or if <c>isHeld</c> rejects the step's result.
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
    /// Whether a lease that was kept lasts for its whole duration from the earlier of both requests on, although they were on their way side
    /// by side. Both answers bear the term of etcd's own leader up to which their member had applied its log: the keep-alive's before it went
    /// to that leader, the other's after it was done. What was written was in the log before any later leader was elected, what was read was
    /// confirmed by a majority that had no later leader yet; and such a one gives each lease its whole duration again. So only a keep-alive
    /// from before that term proves nothing.
    /// </summary>
    public static bool WasKeptBeside(Answer<LeaseKeepAliveResponse> kept, Answer<TxnResponse> done) =>
        kept.Content is { TTL: > 0, Header: { } then } && done.Content.Header is { RaftTerm: > 0 } now && then.RaftTerm >= now.RaftTerm &&
        // One connection may lead to a balancer before several.
        kept.Connection == done.Connection && then.MemberId == now.MemberId;

    /// <summary>Whether there still is such a lease.</summary>
    public static async ValueTask<bool> LivesAsync(this EtcdCalls calls, long lease, TimeSpan bound, CancellationToken cancellationToken)
    {
        var asked = new LeaseTimeToLiveRequest { ID = lease };
        var answer = await calls.AskAsync((connection, head) => connection.Leases.LeaseTimeToLiveAsync(asked, head).ResponseAsync, bound, cancellationToken);
        // In its last second it has 0; one that is gone has −1.
        return answer.Content.TTL >= 0;
    }

    /// <summary>Ends a lease with all its keys; a server that is away ends it in its time.</summary>
    public static async ValueTask RevokeAsync(this EtcdCalls calls, long lease)
    {
        try
        {
            var revoked = new LeaseRevokeRequest { ID = lease };
            await calls.AskAsync((connection, head) => connection.Leases.LeaseRevokeAsync(revoked, head).ResponseAsync, RequestBound.Leaving, CancellationToken.None);
        }
        catch (StoreUnavailableException)
        {
            // It is gone already, or ends by itself: nobody keeps it.
        }
    }

    /// <summary>Null when it could not: the step beside it meets the same trouble, or goes on without it.</summary>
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
    /// etcd counts a cancelled stream as a failed request, and ends a half-closed one with OK. The half-close must follow
    /// the response, because etcd's gRPC proxy drops pending responses when it arrives.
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
