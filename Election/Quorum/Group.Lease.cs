namespace AspireElection.Stores.Quorum;

/// <content>Acquire, renew and release for the candidates of this peer.</content>
internal sealed partial class Group
{
    private readonly Dictionary<long, TaskCompletionSource<RenewAnswer>> _renewals = [];
    private readonly List<TaskCompletionSource<bool>> _releases = [];
    private (long Term, CandidateId Candidate)? _held;

    /// <summary>Held until another peer's higher term took it.</summary>
    private (long Term, CandidateId Candidate)? _lost;
    private Candidacy? _holder;

    /// <summary>Waits in line at this peer.</summary>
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
            // The loop looks who stands instead.
            TryPost(static () => { }, static _ => { });
            throw;
        }
    }

    private void Add(WaitingCandidacy waiting)
    {
        _candidacies.Add(waiting);
        // Who stands again does not know of the term that it holds, or believes in it no more: its own orphan.
        if (_held is { } held && held.Candidate == waiting.Candidacy.Id)
            _raft.Transfer(Now, held.Term);
        if (_lost is { } lost && lost.Candidate == waiting.Candidacy.Id)
            _raft.Disown(Now, lost.Term);
    }

    /// <summary>How many stand in line at this peer.</summary>
    public Task<int> WaitingAsync(CancellationToken cancellationToken) =>
        CallAsync<int>(answer => answer.TrySetResult(_candidacies.Count), cancellationToken);

    /// <summary>Lost also while the term is being given back: whoever asks must not believe any more.</summary>
    public Task<RenewAnswer> RenewAsync(Term term, TimeSpan lease, CancellationToken cancellationToken) =>
        CallAsync<RenewAnswer>(answer =>
        {
            // Nobody waits for it any more: while the disk stood still, several may have been given up. Each would bind the voters for
            // a lease from now on to a leader who trusts no longer.
            if (answer.Task.IsCompleted)
                return;
            var round = _held == (term.Token, term.Candidate) ? _raft.Beat(Now, term.Token, lease) : 0;
            if (round == 0)
            {
                answer.TrySetResult(RenewAnswer.Lost);
                return;
            }

            Prune(_renewals, a => a.Task);
            _renewals[round] = answer;
        }, cancellationToken);

    /// <summary>Gives the seat back; done when it is free or handed over.</summary>
    public Task ReleaseAsync(Term term, CancellationToken cancellationToken) => CallAsync<bool>(answer =>
    {
        if (_held != (term.Token, term.Candidate) || !_raft.Transfer(Now, term.Token))
        {
            if (_lost == (term.Token, term.Candidate))
                _raft.Disown(Now, term.Token);
            else if (Newest is { Holder: { } holder } seat && seat.Term == term.Token && holder.Id == term.Candidate)
                _raft.Bury(Now, term.Token);
            answer.TrySetResult(false);
            return;
        }

        _releases.Add(answer);
    }, cancellationToken);
}
