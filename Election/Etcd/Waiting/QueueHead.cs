using AspireElection.Timing;

namespace AspireElection.Stores.Etcd;

/// <summary>
/// Decides whether the candidate at the head of the queue must yield or wait before it acquires the lease.
/// </summary>
internal sealed class QueueHead(EtcdClient client, TimeProvider clock, Candidacy candidacy)
{
    private readonly HashSet<string> _yieldedTo = [];
    private long _guardedToken;
    private long _guardEnd;

    /// <summary>
    /// Returns whether to yield to a higher-priority candidate. Candidates behind an external one are ignored, because
    /// yielding to them would change the external candidate's turn. Each candidate is yielded to only once, because it
    /// may be dead.
    /// </summary>
    public bool ShouldYield(LeaseSnapshot snapshot)
    {
        var best = snapshot.Queue.TakeWhile(p => p.Candidate is not null).Where(p => p.Priority > candidacy.Priority)
            .MaxBy(p => _yieldedTo.Contains(p.Key) ? int.MinValue : p.Priority);
        return best is not null && _yieldedTo.Add(best.Key);
    }

    /// <summary>
    /// Returns the end of the trust window of any term that the server has lost, or null if there is none.
    /// </summary>
    public long? LostUntil(TermRecord? record) =>
        candidacy.LostUntil(clock, token => record is not null && token >= record.FirstToken && token <= record.Token)
            is > long.MinValue and var until
            ? until
            : null;

    /// <summary>
    /// Returns the timestamp until which the head of the queue must wait, or null. It waits for the end of a term that
    /// a wiped server has lost, and for a leader whose key was deleted while its etcd lease still exists, because that
    /// leader is still in its trust window.
    /// </summary>
    public async ValueTask<long?> BlockedUntilAsync(
        LeaseSnapshot snapshot, TimeSpan timeout, CancellationToken cancellationToken)
    {
        if (LostUntil(snapshot.Term) is { } until)
            return until;
        if (snapshot.Term is not { Released: false } last || last.Holder == candidacy.Id ||
            !await client.LeaseExistsAsync(last.Lease, timeout, cancellationToken))
            return null;
        // No renewal succeeds once the leader's key is deleted, so its trust window ends within one lease duration even
        // if the etcd lease is kept alive.
        if (_guardedToken != last.Token)
            (_guardedToken, _guardEnd) = (last.Token, clock.After(TimeSpan.FromSeconds(last.Seconds)));
        return clock.GetTimestamp() < _guardEnd ? Math.Min(_guardEnd, clock.After(candidacy.RetryPeriod)) : null;
    }
}
