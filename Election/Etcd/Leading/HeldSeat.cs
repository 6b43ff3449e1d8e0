using AspireElection.Timing;

namespace AspireElection.Stores.Etcd;

/// <summary>
/// A lease that was acquired through this store. It renews the etcd lease, and watches the leader's key and the queue.
/// </summary>
internal sealed class HeldSeat : IDisposable
{
    /// <summary>
    /// More short-lived watches in a row than this are not explained by server restarts, so later ones wait for the
    /// full retry period.
    /// </summary>
    private const int MostBrief = 5;

    private readonly EtcdCalls _calls;
    private readonly TimeProvider _clock;
    private readonly Candidacy _candidacy;
    private readonly Wake _wake;
    private readonly TermRecord _record;
    private volatile SeatLook _seen;
    private volatile bool _isOld;
    private volatile bool _over;

    /// <param name="calls">The etcd client.</param>
    /// <param name="clock">The node's clock.</param>
    /// <param name="candidacy">The candidate that holds the lease.</param>
    /// <param name="record">The term.</param>
    /// <param name="anchoredAt">The timestamp at which the trust window starts.</param>
    /// <param name="seen">The election state and queue as read before the grant.</param>
    /// <param name="givenBack">True if the previous leader released its lease.</param>
    public HeldSeat(
        EtcdCalls calls, TimeProvider clock, Candidacy candidacy, TermRecord record, long anchoredAt, SeatLook seen, bool? givenBack)
    {
        _calls = calls;
        _clock = clock;
        _candidacy = candidacy;
        _record = record;
        _seen = seen;
        _wake = new Wake(clock, candidacy.LeaseDuration / 10);
        Grant = new Grant(new Term(candidacy.Election, candidacy.Id, record.Token), anchoredAt) { GivenBack = givenBack };
        _ = Apart.Start(WatchAsync);
    }

    public Grant Grant { get; }

    public Term Term => Grant.Term;

    /// <summary>The number of waiting candidates in the leader's latest snapshot of the queue.</summary>
    public int KnownBehind => _seen.Line.Count(p => p.Key != _record.Key);

    /// <summary>
    /// Checks that the leader's key is still the one that was granted, and renews the etcd lease. This takes two
    /// requests, because a successful keep-alive does not reveal that the key was deleted.
    /// </summary>
    public async ValueTask<RenewAnswer> RenewAsync(TimeSpan leaseDuration, CancellationToken cancellationToken)
    {
        var (_, keptAt) = await _calls.DoAndKeepAsync(
            Txn.Of(Txn.Get(_record.Key)), _record.Lease, RequestBound.Of(leaseDuration), cancellationToken, isHeld: look => look.KeyOf(0).Created == _record.Created);
        return keptAt is null ? RenewAnswer.Lost : RenewAnswer.Renewed;
    }

    public async ValueTask ReleaseAsync(CancellationToken cancellationToken)
    {
        // Stop the watch only after the release, because the next candidate is waiting for the release.
        _over = true;
        try
        {
            await _calls.GiveBackAsync(Term.Election, _record, Naming(), cancellationToken);
        }
        finally
        {
            Dispose();
        }

        // No key is attached to the etcd lease any more. Revoking it now would put that write ahead of the successor's
        // term.
        _ = RevokeLaterAsync();
    }

    /// <summary>
    /// Revokes the etcd lease after leadership is lost, so that it does not survive into the next term.
    /// </summary>
    public Task AbandonAsync()
    {
        Dispose();
        // The delay lets the holder step down first, because the next candidate only waits while this etcd lease
        // exists.
        return RevokeLaterAsync();
    }

    public void Dispose()
    {
        _over = true;
        _wake.Set();
    }

    private async Task RevokeLaterAsync()
    {
        await Task.Delay(_candidacy.LeaseDuration / 10, _clock);
        await _calls.RevokeAsync(_record.Lease);
    }

    /// <summary>
    /// Creates the transaction that hands over to the next candidate. Returns null if the queue is empty, if it
    /// contains an external candidate or one with a higher priority than the next, or if the next candidate runs a
    /// version that does not accept direct handovers.
    /// </summary>
    private Txn? Naming()
    {
        var seen = _seen;
        var behind = seen.Line.Where(p => p.Key != _record.Key).ToList();
        // An entry of this same incarnation is left over from an abandoned attempt, so no candidate would take the
        // term.
        if (behind is not [{ Candidate: { } holder, Lease: { } lease, Seconds: > 0 } next, ..] || holder == _record.Holder ||
            behind.Exists(p => p.Candidate is null || p.Priority > next.Priority))
            return null;
        var token = FencingToken.Next(next.TokenAfter(_record) - 1, _candidacy.HighestToken, _calls.Time.Microseconds);
        var named = new TermRecord(
            token, holder, next.Address, _calls.Time.Now, next.Key, next.Created, lease, next.Seconds, _record.First, Released: false);
        return _record.To(Term.Election, named, seen.Revision);
    }

    /// <summary>
    /// Triggers an immediate renewal when the leader's key is deleted, and whenever the connection breaks or recovers,
    /// because the server may have restarted empty. The same watch reports changes to the queue.
    /// </summary>
    private async Task WatchAsync()
    {
        // Opening a watch takes time, so let the grant be returned first.
        await Task.Yield();
        var brief = 0;
        for (var revision = _seen.Revision + 1; !_over; revision = 0)
        {
            var openedAt = _clock.GetTimestamp();
            using var watch = new WatchStream(_calls, EtcdKeys.Line(Term.Election), revision, Hear, _wake.Set);
            // The history since the last watch may have been compacted. The renewal detects what happened in between.
            var isBack = revision == 0;
            while (watch.Trouble is null && !_over)
            {
                if (isBack && watch.HasBegun)
                {
                    (isBack, _isOld) = (false, true);
                    _candidacy.RenewNow();
                }

                if (_isOld)
                    await LookAsync();
                else
                    await _wake.WaitUntilAsync(_clock.After(_candidacy.LeaseDuration));
            }

            if (_over)
                return;
            _candidacy.RenewNow();
            brief = _clock.GetElapsedTime(openedAt) < _candidacy.RetryPeriod ? brief + 1 : 0;
            if (brief <= MostBrief)
                await _calls.PauseAsync(_candidacy.RetryPeriod);
            else
                await _wake.WaitUntilAsync(_clock.After(_candidacy.RetryPeriod));
        }
    }

    /// <summary>
    /// Rereads the queue. A stale snapshot is harmless, because the handover transaction checks that it is still valid.
    /// </summary>
    private async ValueTask LookAsync()
    {
        _isOld = false;
        try
        {
            _seen = SeatLook.Of(await _calls.DoAsync(Txn.Of(SeatLook.Operations(Term.Election)), CancellationToken.None));
        }
        catch (StoreUnavailableException)
        {
            // The renewals report the error.
        }
    }

    private void Hear(WatchEvent told)
    {
        // Ignore the events that this lease's own release causes.
        if (_over)
            return;
        _isOld = true;
        _wake.Set();
        if (told.IsDeleted && told.Key.Key == _record.Key)
            _candidacy.RenewNow();
    }
}
