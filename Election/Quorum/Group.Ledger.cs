using AspireElection.Stores.Quorum.Protocol;
using AspireElection.Stores.Quorum.Replicated;

namespace AspireElection.Stores.Quorum;

/// <content>Ledger writes, which wait for their commit, and reads, which wait until a majority confirms the
/// leader.</content>
internal sealed partial class Group
{
    /// <summary>How long reads wait for a confirmation before another heartbeat round is sent.</summary>
    private static readonly TimeSpan ReadRoundLimit = TimeSpan.FromMilliseconds(100);

    private readonly Dictionary<long, (long Term, TaskCompletionSource<LedgerAnswer> Answer)> _proposals = [];
    private List<Reading> _reads = [];
    private List<Reading> _nextReads = [];

    /// <summary>The first heartbeat round started for <see cref="_reads"/>.</summary>
    private long _readRound;
    private TimeSpan _readRoundAt;

    /// <summary>
    /// Proposes a write if this peer leads the given term; otherwise rejects it as stale or redirects to the leader.
    /// </summary>
    public Task<LedgerAnswer> WriteAsync(Term term, LedgerCommand command, CancellationToken cancellationToken) =>
        CallAsync<LedgerAnswer>(answer =>
        {
            if (_held != (term.Token, term.Candidate) || !_raft.Leads)
                answer.TrySetResult(IsOver(term) ? LedgerAnswer.Stale : LedgerAnswer.Elsewhere(Elsewhere));
            else if (!_state.Fits(command, 0))
                answer.TrySetResult(LedgerAnswer.Full);
            else if (!_state.Fits(command, _log.SizeAfter(_appliedTo)))
                answer.TrySetResult(LedgerAnswer.Refused(Refusal.Busy));
            else
                Follow(_raft.Propose(Now, term.Token, command.ToBytes()), term.Token, answer);
        }, cancellationToken);

    /// <summary>Promotes a peer to voter if this peer is the leader; otherwise redirects to the leader.</summary>
    public Task<LedgerAnswer> MakeEligibleAsync(string peer, CancellationToken cancellationToken) =>
        CallAsync<LedgerAnswer>(answer =>
        {
            if (_held is { } held && _raft.Leads)
                Follow(_raft.MakeEligible(Now, held.Term, peer), held.Term, answer);
            else
                answer.TrySetResult(LedgerAnswer.Elsewhere(Elsewhere));
        }, cancellationToken);

    /// <summary>
    /// Reads once a majority has confirmed that this peer is the leader (ReadIndex). A follower redirects to the
    /// leader.
    /// </summary>
    public Task<LedgerAnswer> ReadAsync(LedgerQuery query, CancellationToken cancellationToken) =>
        CallAsync<LedgerAnswer>(answer =>
        {
            if (!_raft.Leads)
            {
                answer.TrySetResult(LedgerAnswer.Elsewhere(Elsewhere));
                return;
            }

            _nextReads.Add(new Reading(query, answer));
            if (_reads.Count == 0)
                StartReadRounds();
        }, cancellationToken);

    /// <summary>
    /// Returns this peer's last log position and, if its whole log is committed, the query result. Used for reads while
    /// there is no leader.
    /// </summary>
    public Task<PeerKnowledge> KnowledgeAsync(LedgerQuery query, CancellationToken cancellationToken) =>
        CallAsync<PeerKnowledge>(answer => answer.TrySetResult(new PeerKnowledge(
            _log.LastTerm,
            _log.LastIndex,
            [.. _raft.Eligible],
            _raft.Commit == _log.LastIndex ? query.Of(_state) : null)), cancellationToken);

    private string? Elsewhere => _raft.Leader == _peers.Self ? null : _raft.Leader;

    /// <summary>Whether a later term has started or this term is being released.</summary>
    private bool IsOver(Term term) => term.Token < Math.Max(_raft.Term, _state.Term) || (_raft.Term == term.Token && _raft.Leader == _peers.Self);

    private void Follow(Proposal proposal, long term, TaskCompletionSource<LedgerAnswer> answer)
    {
        if (!proposal.Taken)
        {
            answer.TrySetResult(LedgerAnswer.Refused(proposal.Refused));
            return;
        }

        Prune(_proposals, p => p.Answer.Task);
        _proposals[proposal.Index] = (term, answer);
    }

    private void Proposed(LogEntry entry)
    {
        if (_proposals.Remove(entry.Index, out var proposal))
            proposal.Answer.TrySetResult(proposal.Term == entry.Term ? LedgerAnswer.Done : LedgerAnswer.Stale);
    }

    /// <summary>
    /// Batches the queued reads into one heartbeat round, which starts after all of them were requested.
    /// </summary>
    private void StartReadRounds()
    {
        _reads = [.. _nextReads.Where(r => !r.Answer.Task.IsCompleted)];
        _nextReads = [];
        if (_reads.Count > 0)
            _readRound = BeatForReads();
    }

    private long BeatForReads()
    {
        _readRoundAt = Now;
        var round = _raft.Beat(Now, _raft.Term, TimeSpan.Zero);
        if (round == 0)
            FailReads();
        return round;
    }

    /// <summary>
    /// Sends another heartbeat round for unconfirmed reads. Earlier rounds remain valid; otherwise reads would never
    /// complete when a round trip takes longer than the retry interval.
    /// </summary>
    private void LookAgain()
    {
        if (_reads.Count == 0 || Now < _readRoundAt + ReadRoundLimit)
            return;
        _reads.RemoveAll(r => r.Answer.Task.IsCompleted);
        _nextReads.RemoveAll(r => r.Answer.Task.IsCompleted);
        if (_reads.Count == 0)
            StartReadRounds();
        else
            BeatForReads();
    }

    private void FailReads()
    {
        foreach (var read in _reads.Concat(_nextReads))
            read.Answer.TrySetResult(LedgerAnswer.Elsewhere(Elsewhere));
        _reads = [];
        _nextReads = [];
    }

    private sealed record Reading(LedgerQuery Query, TaskCompletionSource<LedgerAnswer> Answer);
}
