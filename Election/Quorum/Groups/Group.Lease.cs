namespace AspireElection.Stores.Quorum;

/// <content>Acquires, renews and releases the lease for this peer's candidates.</content>
internal sealed partial class Group
{
    private readonly Dictionary<long, TaskCompletionSource<RenewAnswer>> _renewals = [];
    private readonly List<TaskCompletionSource<bool>> _releases = [];
    private (long Term, CandidateId Candidate)? _held;

    /// <summary>The last term that this peer held and lost without releasing it.</summary>
    private (long Term, CandidateId Candidate)? _lost;
    private Candidacy? _holder;

    /// <summary>Queues the candidacy at this peer and waits until it is elected.</summary>
    public async Task<Grant> AcquireAsync(Candidacy candidacy, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var waiting = new WaitingCandidacy(candidacy);
        await using var cancelling = cancellationToken.UnsafeRegister(
            static (w, token) => ((WaitingCandidacy)w!).Granted.TrySetCanceled(token), waiting);
        Post(() => Add(waiting), e => waiting.Granted.TrySetException(e));
        try
        {
            return await waiting.Granted.Task;
        }
        catch (OperationCanceledException)
        {
            // Wake the Raft loop so that it selects another candidacy.
            TryPost(static () => { }, static _ => { });
            throw;
        }
    }

    private void Add(WaitingCandidacy waiting)
    {
        _candidacies.Add(waiting);
        // A candidate that campaigns again either never learned of its term or has stepped down, so that term is
        // orphaned and can be released.
        if (_held is { } held && held.Candidate == waiting.Candidacy.Id)
            _raft.Transfer(Now, held.Term);
        if (_lost is { } lost && lost.Candidate == waiting.Candidacy.Id)
            _raft.ReleaseLostTerm(Now, lost.Term);
    }

    /// <summary>Returns the number of candidacies waiting at this peer.</summary>
    public Task<int> CountWaitingAsync(CancellationToken cancellationToken) =>
        CallAsync<int>(response => response.TrySetResult(_candidacies.Count), cancellationToken);

    /// <summary>
    /// Renews the lease. Reports it as lost while the term is being released, so that the caller steps down.
    /// </summary>
    public Task<RenewAnswer> RenewAsync(Term term, TimeSpan leaseDuration, CancellationToken cancellationToken) =>
        CallAsync<RenewAnswer>(response =>
        {
            // Skip abandoned renewals, which can queue up while the disk stalls. Each would bind the voters for another
            // lease duration to a leader that has already stepped down.
            if (response.Task.IsCompleted)
                return;
            var round = _held == (term.Token, term.Candidate) ? _raft.SendHeartbeat(Now, term.Token, leaseDuration) : 0;
            if (round == 0)
            {
                response.TrySetResult(RenewAnswer.Lost);
                return;
            }

            Prune(_renewals, a => a.Task);
            _renewals[round] = response;
        }, cancellationToken);

    /// <summary>Releases the lease. Completes when the lease is free or leadership has been transferred.</summary>
    public Task ReleaseAsync(Term term, CancellationToken cancellationToken) => CallAsync<bool>(response =>
    {
        if (_held != (term.Token, term.Candidate) || !_raft.Transfer(Now, term.Token))
        {
            if (_lost == (term.Token, term.Candidate))
                _raft.ReleaseLostTerm(Now, term.Token);
            else if (LatestLease is { Holder: { } holder } view && view.Term == term.Token &&
                holder.Id == term.Candidate)
                _raft.ReleaseForExitedLeader(Now, term.Token);
            response.TrySetResult(false);
            return;
        }

        _releases.Add(response);
    }, cancellationToken);
}
