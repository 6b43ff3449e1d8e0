namespace AspireElection.Stores.Kubernetes;

/// <summary>The seat of one election: how it is taken, kept and handed over.</summary>
/// <remarks>
/// A Lease is written only as it was seen, so of two that want it one is refused. Its end is counted by each waiter on its own clock from
/// when it first saw a version, which is after its holder sent it: so the holder's trust is over before.
/// </remarks>
internal sealed class LeaseSeat(LeaseApi api, string election, SeatCache cache, MembersLease members, WaitingLine line)
{
    /// <summary>Each round that fails was overtaken by a write of somebody else.</summary>
    private const int MostRounds = 10;

    public ValueTask<Grant> AcquireAsync(Candidacy candidacy, CancellationToken cancellationToken) =>
        LeaseWaiter.AcquireAsync(new KubernetesPlaceInLine(this, cache, line, members, api.Clock, candidacy), api.Clock, cancellationToken);

    public ISeatWatch Watch(ObservedSeat seat) => new KubernetesSeatWatch(cache, api.Clock, seat);

    public async ValueTask<RenewAnswer> RenewAsync(Term term, TimeSpan lease, CancellationToken cancellationToken) =>
        await RewriteAsync(term, RequestBound.Of(lease), r => ValueTask.FromResult(r with { Milliseconds = lease.TotalMilliseconds }), cancellationToken)
            ? RenewAnswer.Renewed
            : RenewAnswer.Lost;

    /// <summary>The hand-over: the Lease says that it was given back, and names the best waiter.</summary>
    public async ValueTask ReleaseAsync(Term term, CancellationToken cancellationToken) => await RewriteAsync(
        term,
        RequestBound.Longest,
        async r => r with { Released = true, Successor = await line.NextAsync(term.Candidate, RequestBound.Of(r.Lease), cancellationToken) },
        cancellationToken);

    /// <summary>Who leaves in its turn names the next, who would else wait until that turn is over: replicas are often stopped one after another.</summary>
    public async ValueTask PassOnAsync(CandidateId leaving, TimeSpan bound)
    {
        try
        {
            if (cache.Newest is { IsReleased: true, Own: { } own } seat && own.Successor == MembersLease.KeyOf(leaving))
                await cache.WriteAsync(seat, own with { Successor = await line.NextAsync(leaving, bound, CancellationToken.None) }, bound, CancellationToken.None);
        }
        catch (StoreUnavailableException)
        {
            // Its turn ends by itself.
        }
    }

    /// <returns>Null when somebody else was faster, or the leader lives; the seat has been looked at then.</returns>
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

    /// <summary>Who was granted the seat as it left does not keep it from the others.</summary>
    private async Task GiveBackAsync(Task<SeatView?> taking, Term term)
    {
        try
        {
            if (await taking is not null)
                await ReleaseAsync(term, CancellationToken.None);
        }
        catch (StoreUnavailableException)
        {
            // Its lease ends the term.
        }
    }

    /// <summary>Writes the record of a term that holds the seat anew.</summary>
    /// <returns>False when it does not hold it.</returns>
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

            // What was seen may be old, here or at the server.
            seat = await cache.LookAsync(bound, cancellationToken);
            if (!seat.IsHeldUnder(term))
                return false;
        }

        throw new StoreUnavailableException($"kubernetes: the Lease of election '{election}' was written by others {MostRounds} times at once; look who else writes there");
    }
}
