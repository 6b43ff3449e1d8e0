namespace AspireElection.Stores.Kubernetes;

/// <summary>Acquires, renews and releases the leader Lease of one election.</summary>
/// <remarks>
/// Every write is conditional on the version that was read, so only one of two competing candidates succeeds. Each
/// waiter measures expiry on its own clock from when it first saw a version. That is later than the holder sent the
/// version, so the holder's trust window ends first.
/// </remarks>
internal sealed class LeaseSeat(LeaseApi api, string election, SeatCache cache, MembersLease members, WaitingLine line)
{
    /// <summary>An attempt fails only if it conflicts with another node's write.</summary>
    private const int MostRounds = 10;

    public ValueTask<Grant> AcquireAsync(Candidacy candidacy, CancellationToken cancellationToken) =>
        LeaseWaiter.AcquireAsync(new KubernetesPlaceInLine(this, cache, line, members, api.Clock, candidacy), api.Clock, cancellationToken);

    public ISeatWatch Watch(ObservedSeat seat) => new KubernetesSeatWatch(cache, api.Clock, seat);

    public async ValueTask<RenewAnswer> RenewAsync(Term term, TimeSpan lease, CancellationToken cancellationToken) =>
        await RewriteAsync(term, RequestBound.Of(lease), r => ValueTask.FromResult(r with { Milliseconds = lease.TotalMilliseconds }), cancellationToken)
            ? RenewAnswer.Renewed
            : RenewAnswer.Lost;

    /// <summary>
    /// Hands over leadership: marks the Lease as released and reserves it for the best waiting candidate.
    /// </summary>
    public async ValueTask ReleaseAsync(Term term, CancellationToken cancellationToken) => await RewriteAsync(
        term,
        RequestBound.Longest,
        async r => r with { Released = true, Successor = await line.NextAsync(term.Candidate, RequestBound.Of(r.Lease), cancellationToken) },
        cancellationToken);

    /// <summary>
    /// Passes the reservation of a departing candidate to the next one, which would otherwise wait for it to expire.
    /// This is common, because replicas are often stopped one after another.
    /// </summary>
    public async ValueTask PassOnAsync(CandidateId leaving, TimeSpan bound)
    {
        try
        {
            if (cache.Newest is { IsReleased: true, Own: { } own } seat && own.Successor == MembersLease.KeyOf(leaving))
                await cache.WriteAsync(seat, own with { Successor = await line.NextAsync(leaving, bound, CancellationToken.None) }, bound, CancellationToken.None);
        }
        catch (StoreUnavailableException)
        {
            // The reservation expires on its own.
        }
    }

    /// <returns>
    /// Null if another candidate was faster or the leader is still alive. The cache is refreshed in that case.
    /// </returns>
    public async ValueTask<Grant?> TakeAsync(SeatView seat, Candidacy candidacy, TimeSpan bound, CancellationToken cancellationToken)
    {
        var (anchor, now) = (api.Clock.GetTimestamp(), api.Time.Now);
        var token = FencingToken.Next(seat.Token, candidacy.HighestToken, api.Time.Microseconds);
        var record = TermRecord.New(candidacy, token, seat.First == 0 ? token : seat.First, now, seat.Lease is null ? 0 : seat.Transitions + 1);
        var term = new Term(election, candidacy.Id, token);
        var taking = cache.WriteAsync(seat, record, bound, CancellationToken.None).AsTask();
        try
        {
            if (await taking.WaitAsync(cancellationToken) is null)
            {
                await cache.LookAsync(bound, cancellationToken);
                return null;
            }
        }
        catch (OperationCanceledException)
        {
            _ = GiveBackAsync(taking, term);
            throw;
        }

        return new Grant(term, anchor) { GivenBack = seat.Lease is null || seat.Leader?.Incarnation == candidacy.Id.Incarnation ? null : seat.IsReleased };
    }

    /// <summary>
    /// Releases a lease that was granted after the campaign was canceled, so that others can acquire it.
    /// </summary>
    private async Task GiveBackAsync(Task<SeatView?> taking, Term term)
    {
        try
        {
            if (await taking is not null)
                await ReleaseAsync(term, CancellationToken.None);
        }
        catch (StoreUnavailableException)
        {
            // The term ends when its lease expires.
        }
    }

    /// <summary>Updates the record of a term that holds the lease.</summary>
    /// <returns>False if the term does not hold the lease.</returns>
    private async ValueTask<bool> RewriteAsync(Term term, TimeSpan bound, Func<TermRecord, ValueTask<TermRecord>> change, CancellationToken cancellationToken)
    {
        TermRecord? changed = null;
        var seat = cache.Newest;
        for (var round = 1; round <= MostRounds; round++)
        {
            if (seat?.IsHeldUnder(term) == true)
            {
                changed ??= await change(seat.Own!);
                if (await cache.WriteAsync(seat, changed, bound, cancellationToken) is not null)
                    return true;
            }

            // The cached version may be stale, either here or in the API server's cache.
            seat = await cache.LookAsync(bound, cancellationToken);
            if (!seat.IsHeldUnder(term))
                return false;
        }

        throw new StoreUnavailableException($"kubernetes: a write to the Lease of election '{election}' conflicted {MostRounds} times in a row; check what else writes to it");
    }
}
