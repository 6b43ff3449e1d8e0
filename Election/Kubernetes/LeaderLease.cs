namespace AspireElection.Stores.Kubernetes;

/// <summary>Acquires, renews and releases the leader Lease of one election.</summary>
/// <remarks>
/// Every write is conditional on the resource version that was read, so only one of two competing candidates succeeds.
/// Each waiter measures expiry on its own clock from when it first saw a version of the Lease. That is later than the
/// holder sent that version, so the holder's trust window ends first.
/// </remarks>
internal sealed class LeaderLease(
    LeaseApi api, string election, LeaseCache cache, MembersLease members, WaitQueue queue)
{
    /// <summary>The limit on write attempts. A write is retried only if it conflicts with another node's.</summary>
    private const int MaxAttempts = 10;

    public ValueTask<Grant> AcquireAsync(Candidacy candidacy, CancellationToken cancellationToken) =>
        LeaseWaiter.AcquireAsync(
            new KubernetesQueueEntry(this, cache, queue, members, api.Clock, candidacy), api.Clock, cancellationToken);

    public ILeaseWatch Watch(ObservedLease observed) => new KubernetesLeaseWatch(cache, api.Clock, observed);

    public async ValueTask<RenewAnswer> RenewAsync(
        Term term, TimeSpan leaseDuration, CancellationToken cancellationToken)
    {
        var isHeld = await UpdateTermAsync(term, RequestTimeout.ForLease(leaseDuration), Renew, cancellationToken);
        return isHeld ? RenewAnswer.Renewed : RenewAnswer.Lost;

        ValueTask<TermRecord> Renew(TermRecord record) =>
            new(record with { Milliseconds = leaseDuration.TotalMilliseconds });
    }

    /// <summary>
    /// Hands over leadership: marks the Lease as released and reserves it for the best waiting candidate.
    /// </summary>
    public async ValueTask ReleaseAsync(Term term, CancellationToken cancellationToken)
    {
        await UpdateTermAsync(term, RequestTimeout.Max, ReleaseToNextAsync, cancellationToken);

        async ValueTask<TermRecord> ReleaseToNextAsync(TermRecord record)
        {
            var timeout = RequestTimeout.ForLease(record.LeaseDuration);
            var successor = await queue.NextAsync(term.Candidate, timeout, cancellationToken);
            return record with { Released = true, Successor = successor };
        }
    }

    /// <summary>
    /// Passes a lease reserved for a departing candidate to the next candidate, which would otherwise wait for the
    /// reservation to expire. This is common, because replicas are often stopped one after another.
    /// </summary>
    public async ValueTask PassReservationAsync(CandidateId leaving, TimeSpan timeout)
    {
        try
        {
            if (cache.Latest is not { IsReleased: true, OwnRecord: { } record } view)
                return;

            if (record.Successor != MembersLease.KeyOf(leaving))
                return;

            var successor = await queue.NextAsync(leaving, timeout, CancellationToken.None);
            await cache.WriteAsync(view, record with { Successor = successor }, timeout, CancellationToken.None);
        }
        catch (StoreUnavailableException)
        {
            // The departing candidate's reservation of the lease expires on its own.
        }
    }

    /// <returns>
    /// The grant, or null if another candidate was faster or the leader is still alive. In that case the cached Lease
    /// is refreshed.
    /// </returns>
    public async ValueTask<Grant?> TryAcquireAsync(
        LeaseView view, Candidacy candidacy, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var anchor = api.Clock.GetTimestamp();
        var now = api.Time.Now;
        var token = FencingToken.Next(view.Token, candidacy.HighestToken, api.Time.Microseconds);
        var firstToken = view.FirstToken == 0 ? token : view.FirstToken;
        var transitions = view.Lease is null ? 0 : view.Transitions + 1;
        var record = TermRecord.Create(candidacy, token, firstToken, now, transitions);
        var term = new Term(election, candidacy.Id, token);
        var write = cache.WriteAsync(view, record, timeout, CancellationToken.None).AsTask();
        try
        {
            if (await write.WaitAsync(cancellationToken) is null)
            {
                await cache.ReadAsync(timeout, cancellationToken);
                return null;
            }
        }
        catch (OperationCanceledException)
        {
            _ = ReleaseIfAcquiredAsync(write, term);
            throw;
        }

        var hasPredecessor = view.Lease is not null && view.Leader?.Incarnation != candidacy.Id.Incarnation;
        return new Grant(term, anchor) { PreviousTermReleased = hasPredecessor ? view.IsReleased : null };
    }

    /// <summary>
    /// Releases a lease that was granted after the campaign was canceled, so that others can acquire it.
    /// </summary>
    private async Task ReleaseIfAcquiredAsync(Task<LeaseView?> write, Term term)
    {
        try
        {
            if (await write is not null)
                await ReleaseAsync(term, CancellationToken.None);
        }
        catch (StoreUnavailableException)
        {
            // The term ends when its lease expires.
        }
    }

    /// <summary>Updates the record of a term that holds the lease.</summary>
    /// <returns>False if the term does not hold the lease.</returns>
    private async ValueTask<bool> UpdateTermAsync(
        Term term,
        TimeSpan timeout,
        Func<TermRecord, ValueTask<TermRecord>> change,
        CancellationToken cancellationToken)
    {
        TermRecord? changed = null;
        var view = cache.Latest;
        for (var attempt = 1; attempt <= MaxAttempts; attempt++)
        {
            if (view?.IsHeldUnder(term) == true)
            {
                changed ??= await change(view.OwnRecord!);
                if (await cache.WriteAsync(view, changed, timeout, cancellationToken) is not null)
                    return true;
            }

            // The Lease may be stale, either in this process's cache or in the API server's.
            view = await cache.ReadAsync(timeout, cancellationToken);
            if (!view.IsHeldUnder(term))
                return false;
        }

        throw new StoreUnavailableException(
            $"kubernetes: a write to the Lease of election '{election}' conflicted {MaxAttempts} times in a row; " +
            "check what else writes to it");
    }
}
