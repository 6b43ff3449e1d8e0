namespace AspireElection.Stores.Files;

/// <summary>The lease of one election in the file store.</summary>
internal sealed class FileLease(ILeaseFolder folder, TimeProvider clock)
{
    private readonly TermFiles _terms = new(folder, clock);
    private readonly WaitQueue _queue = new(folder);

    public ValueTask<Grant> AcquireAsync(Candidacy candidacy, CancellationToken cancellationToken) =>
        LeaseWaiter.AcquireAsync(
            new FileQueueEntry(folder, _terms, _queue, clock, candidacy), clock, cancellationToken);

    public async ValueTask<RenewAnswer> RenewAsync(Term term, TimeSpan leaseDuration)
    {
        var isHeld = await _terms.RewriteAsync(term, r => r with { Lease = leaseDuration });
        return isHeld ? RenewAnswer.Renewed : RenewAnswer.Lost;
    }

    /// <summary>Marks the term's file as released and names the highest-ranked waiter as the successor.</summary>
    public async ValueTask ReleaseAsync(Term term)
    {
        var best = await _queue.FindFirstAsync();
        await _terms.RewriteAsync(term, r => r with { Released = true, Successor = best });
    }

    public ILeaseWatch Watch(ObservedLease observed) => new FileLeaseWatch(folder, _terms, clock, observed);
}
