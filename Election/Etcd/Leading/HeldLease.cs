using AspireElection.Timing;

namespace AspireElection.Stores.Etcd;

/// <summary>
/// A lease that was acquired through this store. It renews the etcd lease, and watches the leader's key and the queue.
/// </summary>
internal sealed class HeldLease : IDisposable
{
    /// <summary>
    /// The number of consecutive short-lived watches that server restarts can explain. After that many, the leader
    /// waits for the full retry period before it reopens its watch.
    /// </summary>
    private const int MaxShortLivedWatches = 5;

    private readonly EtcdClient _client;
    private readonly TimeProvider _clock;
    private readonly Candidacy _candidacy;
    private readonly WakeSignal _wakeSignal;
    private readonly TermRecord _record;
    private volatile LeaseSnapshot _snapshot;
    private volatile bool _isSnapshotStale;
    private volatile bool _hasEnded;

    /// <param name="client">The etcd client.</param>
    /// <param name="clock">The node's clock.</param>
    /// <param name="candidacy">The candidate that holds the lease.</param>
    /// <param name="record">The stored record of the granted term.</param>
    /// <param name="anchoredAt">The timestamp at which the trust window starts.</param>
    /// <param name="snapshot">The election state and queue as read before the grant.</param>
    /// <param name="previousTermReleased">True if the previous leader released its lease.</param>
    public HeldLease(
        EtcdClient client,
        TimeProvider clock,
        Candidacy candidacy,
        TermRecord record,
        long anchoredAt,
        LeaseSnapshot snapshot,
        bool? previousTermReleased)
    {
        _client = client;
        _clock = clock;
        _candidacy = candidacy;
        _record = record;
        _snapshot = snapshot;
        _wakeSignal = new WakeSignal(clock, candidacy.LeaseDuration / 10);
        Grant = new Grant(
            new Term(candidacy.Election, candidacy.Id, record.Token),
            anchoredAt)
        { PreviousTermReleased = previousTermReleased };
        _ = DetachedTask.Start(WatchAsync);
    }

    public Grant Grant { get; }

    public Term Term => Grant.Term;

    /// <summary>The number of waiting candidates in the leader's latest snapshot of the queue.</summary>
    public int KnownWaiterCount => _snapshot.Queue.Count(p => p.Key != _record.Key);

    /// <summary>
    /// Checks that the leader's key is still the one that was granted, and renews the etcd lease. This takes two
    /// requests, because a successful keep-alive does not reveal that the key was deleted.
    /// </summary>
    public async ValueTask<RenewAnswer> RenewAsync(TimeSpan leaseDuration, CancellationToken cancellationToken)
    {
        var (_, renewedAt) = await _client.ExecuteAndKeepAliveAsync(
            Txn.Of(Txn.Get(_record.Key)),
            _record.Lease,
            RequestTimeout.ForLease(leaseDuration),
            cancellationToken,
            isHeld: response => response.KeyOf(0).Created == _record.Created);
        return renewedAt is null ? RenewAnswer.Lost : RenewAnswer.Renewed;
    }

    public async ValueTask ReleaseAsync(CancellationToken cancellationToken)
    {
        // Stop the leader's watch only after releasing the lease, because the next candidate is waiting for the
        // release.
        _hasEnded = true;
        try
        {
            await _client.ReleaseAsync(Term.Election, _record, TryCreateHandover(), cancellationToken);
        }
        finally
        {
            Dispose();
        }

        // No key is attached to the etcd lease any more. Revoke it later, because revoking it now would delay the write
        // that starts the successor's term.
        _ = RevokeLaterAsync();
    }

    /// <summary>
    /// Revokes the etcd lease after leadership is lost, so that it does not survive into the next term.
    /// </summary>
    public Task AbandonAsync()
    {
        Dispose();
        // Delaying the revocation lets the former leader step down first, because the next candidate only waits while
        // this etcd lease exists.
        return RevokeLaterAsync();
    }

    public void Dispose()
    {
        _hasEnded = true;
        _wakeSignal.Set();
    }

    private async Task RevokeLaterAsync()
    {
        await Task.Delay(_candidacy.LeaseDuration / 10, _clock);
        await _client.RevokeAsync(_record.Lease);
    }

    /// <summary>
    /// Creates the transaction that hands over to the next candidate. Returns null if the queue is empty, if it
    /// contains an external candidate or one with a higher priority than the next, or if the next candidate runs a
    /// version that does not accept direct handovers.
    /// </summary>
    private Txn? TryCreateHandover()
    {
        var snapshot = _snapshot;
        var waiters = snapshot.Queue.Where(p => p.Key != _record.Key).ToList();
        // A queue entry of the leader's own incarnation is left over from an abandoned acquire attempt, so no candidate
        // would take a term handed to it.
        if (waiters is not [{ Candidate: { } holder, Lease: { } lease, Seconds: > 0 } next, ..] ||
            holder == _record.Holder ||
            waiters.Exists(p => p.Candidate is null || p.Priority > next.Priority))
            return null;
        var token = FencingToken.Next(next.TokenAfter(_record) - 1, _candidacy.HighestToken, _client.Time.Microseconds);
        var successorTerm = new TermRecord(
            token, holder, next.Address, _client.Time.Now, next.Key, next.Created, lease, next.Seconds,
            _record.FirstToken, Released: false);
        return _record.CreateHandover(Term.Election, successorTerm, snapshot.Revision);
    }

    /// <summary>
    /// Triggers an immediate renewal when the leader's key is deleted, and whenever the connection breaks or recovers,
    /// because the server may have restarted empty. The same watch reports changes to the queue.
    /// </summary>
    private async Task WatchAsync()
    {
        // Opening a watch takes time, so let the grant be returned first.
        await Task.Yield();
        var shortLivedCount = 0;
        for (var revision = _snapshot.Revision + 1; !_hasEnded; revision = 0)
        {
            var openedAt = _clock.GetTimestamp();
            using var watch =
                new WatchStream(_client, EtcdKeys.Queue(Term.Election), revision, OnQueueChanged, _wakeSignal.Set);
            // After a reconnect, etcd may have compacted the history since the last watch, so an immediate renewal
            // detects whether the leader's key was deleted in between.
            var isReconnect = revision == 0;
            while (watch.Error is null && !_hasEnded)
            {
                if (isReconnect && watch.HasStarted)
                {
                    (isReconnect, _isSnapshotStale) = (false, true);
                    _candidacy.RenewNow();
                }

                if (_isSnapshotStale)
                    await RefreshSnapshotAsync();
                else
                    await _wakeSignal.WaitUntilAsync(_clock.After(_candidacy.LeaseDuration));
            }

            if (_hasEnded)
                return;
            _candidacy.RenewNow();
            shortLivedCount = _clock.GetElapsedTime(openedAt) < _candidacy.RetryPeriod ? shortLivedCount + 1 : 0;
            if (shortLivedCount <= MaxShortLivedWatches)
                await _client.PauseAsync(_candidacy.RetryPeriod);
            else
                await _wakeSignal.WaitUntilAsync(_clock.After(_candidacy.RetryPeriod));
        }
    }

    /// <summary>
    /// Rereads the queue. A stale snapshot is harmless, because the handover transaction checks that it is still valid.
    /// </summary>
    private async ValueTask RefreshSnapshotAsync()
    {
        _isSnapshotStale = false;
        try
        {
            _snapshot = LeaseSnapshot.Of(
                await _client.ExecuteAsync(Txn.Of(LeaseSnapshot.Operations(Term.Election)), CancellationToken.None));
        }
        catch (StoreUnavailableException)
        {
            // The leader's renewals report that etcd is unavailable.
        }
    }

    private void OnQueueChanged(WatchEvent change)
    {
        // Ignore the watch events that this lease's own release causes.
        if (_hasEnded)
            return;
        _isSnapshotStale = true;
        _wakeSignal.Set();
        if (change.IsDeleted && change.Key.Key == _record.Key)
            _candidacy.RenewNow();
    }
}
