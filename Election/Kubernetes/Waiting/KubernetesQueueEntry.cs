using AspireElection.Timing;

namespace AspireElection.Stores.Kubernetes;

/// <summary>
/// A candidate's wait for the lease in Kubernetes. A watch delivers each version of the Lease, and the candidate joins
/// the queue only if it has to wait.
/// </summary>
internal sealed class KubernetesQueueEntry(
    LeaderLease lease, LeaseCache cache, WaitQueue queue, MembersLease members, TimeProvider clock, Candidacy candidacy)
    : IQueueEntry
{
    /// <summary>
    /// How many waiters each get a separate short time slot to acquire a free lease. All waiters behind them try
    /// concurrently.
    /// </summary>
    private const int MaxRank = 10;

    private readonly TimeSpan _timeout = RequestTimeout.ForLease(candidacy.LeaseDuration);
    private readonly Waiter _self = new(candidacy.Id, candidacy.Priority);
    private LeaseView? _seen;
    private Task? _enqueued;

    public WakeSignal Wake { get; } = new(clock, TimeSpan.FromSeconds(1));

    public ValueTask EnterAsync(CancellationToken cancellationToken)
    {
        cache.AddListener(Wake);
        return ValueTask.CompletedTask;
    }

    public ValueTask<AcquireWindow> GetAcquireWindowAsync(CancellationToken cancellationToken)
    {
        _seen = cache.GetCurrent(Wake);
        if (_seen is null)
            return new(AcquireWindow.NotYet(long.MaxValue));

        if (_seen.Leader is { } leader)
        {
            candidacy.Saw(_seen.ToSighting(clock));
            members.RecordRenewal(new CandidateId(leader.NodeId, leader.Incarnation), _seen.SeenAt);
        }

        var window = GetAcquireWindow(_seen);
        if (window.DueAt(clock) > clock.GetTimestamp())
            _enqueued ??= queue.EnterAsync(_self, _timeout);

        return new(window);
    }

    public ValueTask<Grant?> TryAcquireAsync(CancellationToken cancellationToken) =>
        lease.TryAcquireAsync(_seen!, candidacy, _timeout, cancellationToken);

    public async ValueTask LeaveAsync(WaitOutcome outcome)
    {
        try
        {
            if (_enqueued is null)
                return;

            var missedSuccessor = outcome == WaitOutcome.Granted ? _seen!.OwnRecord?.Successor : null;
            var leaving = queue.LeaveAsync(candidacy.Id, missedSuccessor, _timeout);
            if (outcome != WaitOutcome.Canceled)
                return;

            await leaving;
            await lease.PassReservationAsync(candidacy.Id, _timeout);
        }
        finally
        {
            // Stop listening last, because the lease may be reserved for this candidate while it is leaving.
            cache.RemoveListener(Wake);
        }
    }

    private AcquireWindow GetAcquireWindow(LeaseView seen)
    {
        // Wait until known terms that belonged to a deleted Lease have expired. This includes the terms of other leader
        // election libraries, for which every node derives the same fencing token.
        var lostUntil = candidacy.KnownTerms.Where(k => k.Leader!.Term < seen.FirstToken || k.Leader.Term > seen.Token)
            .Max(k => (long?)k.EndsAt)
            ?? long.MinValue;
        var successor = seen.IsReleased ? seen.OwnRecord?.Successor : null;
        var isSuccessor = successor is not null && successor == MembersLease.KeyOf(candidacy.Id);
        // If this candidate already holds the lease, the response to its write was lost.
        var hasPrecedence = isSuccessor || seen.IsHeldBy(candidacy.Id);
        if (seen.Lease is null || hasPrecedence)
            return new AcquireWindow(long.MinValue, lostUntil);

        var reservation = AcquireWindow.GetReservation(seen.Duration);
        // The previous holder sees its own release first, and the newest candidates may not be in the queue yet, so it
        // waits as if the lease were reserved.
        var isReserved = successor is not null || seen.OwnRecord?.Holder == candidacy.Id;
        var reserved = isReserved ? reservation : TimeSpan.Zero;
        var freeAt = seen.IsReleased ? seen.SeenAt + reserved.ToTicksOf(clock) : seen.ExpiresAt(clock);
        var rank = Math.Min(queue.CountAhead(_self, successor), MaxRank);
        return new AcquireWindow(freeAt, lostUntil, rank, reservation / 5);
    }
}
