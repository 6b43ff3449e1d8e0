namespace AspireElection.Stores.Files;

/// <summary>The lease of one election in the file store.</summary>
internal sealed class FileSeat(ISeatFolder folder, TimeProvider clock)
{
    private readonly TermFiles _terms = new(folder, clock);
    private readonly WaitingLine _line = new(folder);

    public ValueTask<Grant> AcquireAsync(Candidacy candidacy, CancellationToken cancellationToken) =>
        LeaseWaiter.AcquireAsync(new FilePlaceInLine(folder, _terms, _line, clock, candidacy), clock, cancellationToken);

    public async ValueTask<RenewAnswer> RenewAsync(Term term, TimeSpan lease) =>
        await _terms.RewriteAsync(term, r => r with { Lease = lease }) ? RenewAnswer.Renewed : RenewAnswer.Lost;

    /// <summary>Marks the term's file as released and names the highest-ranked waiter as the successor.</summary>
    public async ValueTask ReleaseAsync(Term term)
    {
        var best = await _line.BestAsync();
        await _terms.RewriteAsync(term, r => r with { Released = true, Successor = best });
    }

    public ISeatWatch Watch(ObservedSeat seat) => new FileSeatWatch(folder, _terms, clock, seat);
}
