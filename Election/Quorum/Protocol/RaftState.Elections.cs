namespace AspireElection.Stores.Quorum.Protocol;

/// <content>Leader election (Raft paper, sections 5.2 and 5.4.1) and Pre-Vote (Raft thesis, section 9.6).</content>
internal sealed partial class RaftState
{
    private Campaign? _campaign;
    private long _campaignCount;

    /// <summary>
    /// Schedules the peer with rank k to campaign k time slots after the lease becomes free, so that the best candidate
    /// campaigns first and uncontested. Jitter separates peers that compute the same rank from different views of the
    /// wait queue.
    /// </summary>
    private void ScheduleCampaign(TimeSpan now)
    {
        var vacantAt = _promise.Until > now ? _promise.Until : now;
        _campaignAt = vacantAt + (_settings.Slot * (Rank() + 0.25 + (_random.NextDouble() / 2)));
    }

    private int Rank() => _bid is { } bid ? _waiting.RankOf(bid, Eligible) : InterimRank();

    private void OnElectionTimeout(TimeSpan now)
    {
        if (_promise.IsActiveAt(now))
        {
            ScheduleCampaign(now);
            return;
        }

        if (_bid is null && _campaign is not null)
        {
            BecomeFollower(now, Term, null);
            return;
        }

        if (_campaign is { } campaign)
            _reachability.Update(campaign.ResponseCount, Eligible.Count);
        StartPreVote(now);
    }

    private void StartPreVote(TimeSpan now)
    {
        Role = RaftRole.PreCandidate;
        Leader = null;
        _campaign = new Campaign(++_campaignCount, Eligible);
        ScheduleNextCampaign(now);
        foreach (var peer in Others(Eligible))
        {
            // The original notification that the lease was released may have been lost, so every candidate repeats it.
            // It is a separate message because the wire format has no room for it in a Pre-Vote.
            if (_promise.ReleasedTerm >= 0)
                Send(new LeaseReleased(_settings.Self, peer, _promise.ReleasedTerm));
            Send(new PreVoteRequest(_settings.Self, peer, NextTerm, _campaign.Number, _log.LastIndex, _log.LastTerm));
        }

        if (_campaign.RecordVote(_settings.Self, granted: true))
            StartVote(now);
    }

    private void StartVote(TimeSpan now)
    {
        Role = RaftRole.Candidate;
        Leader = null;
        Term = NextTerm;
        _vote = _settings.Self;
        _campaign = new Campaign(++_campaignCount, Eligible);
        ScheduleNextCampaign(now);
        foreach (var peer in Others(Eligible))
            Send(new VoteRequest(_settings.Self, peer, Term, _log.LastIndex, _log.LastTerm, _promise.ReleasedTerm));
        if (_campaign.RecordVote(_settings.Self, granted: true))
            BecomeLeader(now);
    }

    /// <summary>
    /// Schedules the next campaign attempt by this peer's rank, so that a split vote does not repeat.
    /// </summary>
    private void ScheduleNextCampaign(TimeSpan now) =>
        _campaignAt = now + _settings.CampaignTimeout + (_settings.Slot * (Rank() + _random.NextDouble()));

    private void HandlePreVoteRequest(TimeSpan now, PreVoteRequest request)
    {
        var canVote = request.Term > Term && !_promise.IsActiveAt(now) && _leadership is null && !HasLostState;
        var granted = canVote && _log.IsUpToDate(request.LastIndex, request.LastTerm);
        if (canVote && !granted)
            CampaignAsInterim(now);
        Send(new PreVoteResponse(
            _settings.Self, request.From, granted ? request.Term : Term, request.Campaign, granted));
    }

    private void HandlePreVoteResponse(TimeSpan now, PreVoteResponse response)
    {
        if (!response.Granted && response.Term > Term)
        {
            // Adopt the higher term and campaign again in the next time slot, with a term that peers can vote for.
            BecomeFollower(now, response.Term, null);
            return;
        }

        if (Role == RaftRole.PreCandidate && response.Campaign == _campaign!.Number &&
            _campaign.RecordVote(response.From, response.Granted))
        {
            _reachability.Update(_campaign.ResponseCount, Eligible.Count);
            StartVote(now);
        }
    }

    private void HandleVoteRequest(TimeSpan now, VoteRequest request)
    {
        HandleRelease(now, request.ReleasedTerm);
        var isBound = _promise.IsActiveAt(now);
        if (request.Term > Term && !isBound)
            BecomeFollower(now, request.Term, null);
        var granted = request.Term == Term
            && !isBound
            && !HasLostState
            && (_vote is null ? Leader is null : _vote == request.From)
            && _log.IsUpToDate(request.LastIndex, request.LastTerm);
        if (granted)
        {
            _vote = request.From;
            ScheduleNextCampaign(now);
        }

        Send(new VoteResponse(_settings.Self, request.From, Term, granted));
    }

    private void HandleVoteResponse(TimeSpan now, VoteResponse response)
    {
        if (response.Term > Term)
        {
            BecomeFollower(now, response.Term, null);
            return;
        }

        // A peer that has promised a lease to a leader rejects the vote request with its own, lower term. That still
        // counts as a response.
        if (Role != RaftRole.Candidate || (response.Granted && response.Term != Term))
            return;
        if (_campaign!.RecordVote(response.From, response.Granted))
        {
            _reachability.Update(_campaign.ResponseCount, Eligible.Count);
            BecomeLeader(now);
        }
    }

    private long NextTerm => Math.Max(Term + 1, _bid?.MinTerm ?? 0);

    private IEnumerable<string> Others(IEnumerable<string> peers) => peers.Where(p => p != _settings.Self);
}
