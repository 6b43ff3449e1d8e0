using AspireElection.Stores.Quorum.Protocol;
using AspireElection.Stores.Quorum.StateMachine;

namespace AspireElection.Stores.Quorum;

/// <content>Ledger writes, which wait for their commit, and reads, which wait until a majority confirms the
/// leader.</content>
internal sealed partial class Group
{
    /// <summary>
    /// How long ledger reads wait for a majority to confirm the leader before another heartbeat round is sent.
    /// </summary>
    private static readonly TimeSpan ReadRetryInterval = TimeSpan.FromMilliseconds(100);

    private readonly Dictionary<long, (long Term, TaskCompletionSource<LedgerResponse> Response)> _proposals = [];
    private List<PendingRead> _reads = [];
    private List<PendingRead> _nextReads = [];

    /// <summary>
    /// The first heartbeat round started to confirm the pending ledger reads in <see cref="_reads"/>.
    /// </summary>
    private long _readRound;
    private TimeSpan _readRoundAt;

    /// <summary>
    /// Proposes a write if this peer leads the given term; otherwise rejects it as stale or redirects to the leader.
    /// </summary>
    public Task<LedgerResponse> WriteAsync(Term term, LedgerCommand command, CancellationToken cancellationToken) =>
        CallAsync<LedgerResponse>(response =>
        {
            if (_held != (term.Token, term.Candidate) || !_raft.IsLeader)
                response.TrySetResult(IsStale(term) ? LedgerResponse.Stale : LedgerResponse.Redirect(RemoteLeader));
            else if (!_state.Fits(term.Election, command, 0))
                response.TrySetResult(LedgerResponse.Full);
            else if (!_state.Fits(term.Election, command, _log.SizeAfter(_appliedIndex)))
                response.TrySetResult(LedgerResponse.Refused(Refusal.Busy));
            else
                TrackProposal(_raft.Propose(Now, term.Token, command.ToBytes()), term.Token, response);
        }, cancellationToken);

    /// <summary>Promotes a peer to voter if this peer is the leader; otherwise redirects to the leader.</summary>
    public Task<LedgerResponse> MakeEligibleAsync(string peer, CancellationToken cancellationToken) =>
        CallAsync<LedgerResponse>(response =>
        {
            if (_held is { } held && _raft.IsLeader)
                TrackProposal(_raft.MakeEligible(Now, held.Term, peer), held.Term, response);
            else
                response.TrySetResult(LedgerResponse.Redirect(RemoteLeader));
        }, cancellationToken);

    /// <summary>
    /// Reads the ledger once a majority has confirmed that this peer is the leader (ReadIndex). A follower redirects to
    /// the leader.
    /// </summary>
    public Task<LedgerResponse> ReadAsync(LedgerQuery query, CancellationToken cancellationToken) =>
        CallAsync<LedgerResponse>(response =>
        {
            if (!_raft.IsLeader)
            {
                response.TrySetResult(LedgerResponse.Redirect(RemoteLeader));
                return;
            }

            _nextReads.Add(new PendingRead(query, response));
            if (_reads.Count == 0)
                StartReadRounds();
        }, cancellationToken);

    /// <summary>
    /// Returns this peer's last log position and, if its whole log is committed, the query result. Used for reads while
    /// there is no leader.
    /// </summary>
    public Task<LocalRead> GetLocalReadAsync(LedgerQuery query, CancellationToken cancellationToken) =>
        CallAsync<LocalRead>(response => response.TrySetResult(new LocalRead(
            _log.LastTerm,
            _log.LastIndex,
            [.. _raft.Eligible],
            _raft.Commit == _log.LastIndex ? query.Execute(_state) : null)), cancellationToken);

    private string? RemoteLeader => _raft.Leader == _peers.Self ? null : _raft.Leader;

    /// <summary>Whether a later term has started or this term is being released.</summary>
    private bool IsStale(Term term) =>
        term.Token < Math.Max(_raft.Term, _state.Term) || (_raft.Term == term.Token && _raft.Leader == _peers.Self);

    private void TrackProposal(Proposal proposal, long term, TaskCompletionSource<LedgerResponse> response)
    {
        if (!proposal.IsAccepted)
        {
            response.TrySetResult(LedgerResponse.Refused(proposal.Refused));
            return;
        }

        Prune(_proposals, p => p.Response.Task);
        _proposals[proposal.Index] = (term, response);
    }

    private void CompleteProposal(LogEntry entry)
    {
        if (_proposals.Remove(entry.Index, out var proposal))
            proposal.Response.TrySetResult(proposal.Term == entry.Term ? LedgerResponse.Done : LedgerResponse.Stale);
    }

    /// <summary>
    /// Batches the queued ledger reads into one heartbeat round, which starts after all of them were requested.
    /// </summary>
    private void StartReadRounds()
    {
        _reads = [.. _nextReads.Where(r => !r.Response.Task.IsCompleted)];
        _nextReads = [];
        if (_reads.Count > 0)
            _readRound = SendReadHeartbeat();
    }

    private long SendReadHeartbeat()
    {
        _readRoundAt = Now;
        var round = _raft.SendHeartbeat(Now, _raft.Term, TimeSpan.Zero);
        if (round == 0)
            FailReads();
        return round;
    }

    /// <summary>
    /// Sends another heartbeat round for unconfirmed reads. Earlier rounds remain valid; otherwise reads would never
    /// complete when a round trip takes longer than the retry interval.
    /// </summary>
    private void RetryReadsIfDue()
    {
        if (_reads.Count == 0 || Now < _readRoundAt + ReadRetryInterval)
            return;
        _reads.RemoveAll(r => r.Response.Task.IsCompleted);
        _nextReads.RemoveAll(r => r.Response.Task.IsCompleted);
        if (_reads.Count == 0)
            StartReadRounds();
        else
            SendReadHeartbeat();
    }

    private void FailReads()
    {
        foreach (var read in _reads.Concat(_nextReads))
            read.Response.TrySetResult(LedgerResponse.Redirect(RemoteLeader));
        _reads = [];
        _nextReads = [];
    }

    private sealed record PendingRead(LedgerQuery Query, TaskCompletionSource<LedgerResponse> Response);
}
