namespace AspireElection.Stores.Quorum.Protocol;

/// <summary>
/// The Raft state machine of one peer in one group (extended Raft paper, 2014; Ongaro's thesis). Like etcd/raft, it has
/// no clock, network, disk or thread. The caller invokes one method at a time, passing its monotonic time, and
/// processes <see cref="TakeReady"/> before the next call.
/// </summary>
/// <remarks>
/// This implementation differs from the Raft paper in three ways. A follower that confirms a heartbeat with a lease
/// grants no vote until the lease expires or is released. A leader sends heartbeats only on request
/// (<see cref="SendHeartbeat"/>), so a term ends if it is not renewed. Only peers with a waiting candidacy campaign.
/// </remarks>
internal sealed partial class RaftState
{
    private readonly RaftSettings _settings;
    private readonly Random _random;
    private readonly RaftLog _log;
    private readonly Eligibility _eligibility;
    private readonly LeasePromise _promise;
    private readonly WaitingPeers _waiting;
    private readonly Outbox _outbox = new();
    private readonly Reachability _reachability;

    private string? _vote;
    private Bid? _bid;
    private TimeSpan _campaignAt;

    /// <param name="settings">The configuration of this peer.</param>
    /// <param name="restored">The state read from disk.</param>
    /// <param name="random">The source of jitter for election timeouts.</param>
    /// <param name="now">
    /// The caller's monotonic time. A lease promised before the restart is honored for its full duration from this
    /// time.
    /// </param>
    public RaftState(RaftSettings settings, RestoredState restored, Random random, TimeSpan now)
    {
        _settings = settings;
        _random = random;
        _log = new RaftLog(restored.Snapshot, restored.Entries);
        _eligibility = new Eligibility(restored.Snapshot?.Eligible ?? settings.InitialEligible ?? settings.Peers);
        foreach (var entry in _log.From(_log.FirstIndex))
            _eligibility.OnAppended(entry);
        // The peer may have crashed between persisting an entry and persisting its term.
        Term = Math.Max(restored.HardState?.Term ?? 0, _log.LastTerm);
        _vote = restored.HardState is { } hardState && hardState.Term == Term ? hardState.Vote : null;
        _promise = new LeasePromise(Term, restored.HardState?.Promised ?? TimeSpan.Zero, now);
        // A log entry that releases the lease is valid even if uncommitted, because it is appended only after the
        // leader has stepped down.
        foreach (var entry in _log.From(_log.FirstIndex).Where(e => e.Kind == EntryKind.Released))
            _promise.Release(entry.Term);
        _waiting = new WaitingPeers(settings.Self);
        _reachability = new Reachability(_outbox);
        HasLostState = restored.HasLostState;
        Commit = _log.SnapshotIndex;
        _outbox.StartAt(Commit, restored.HardState);
        // A sole peer is its own majority, and no other leader can overwrite its log. Its ledger is therefore readable
        // before it campaigns.
        if (settings.Peers.Count == 1 && Eligible.Count == 1 && IsEligible)
            Commit = _log.LastIndex;
    }

    public RaftRole Role { get; private set; }

    public long Term { get; private set; }

    /// <summary>The leader of <see cref="Term"/>, which may be this peer; null if unknown.</summary>
    public string? Leader { get; private set; }

    /// <summary>The index of the last entry known to be committed.</summary>
    public long Commit { get; private set; }

    public long LastIndex => _log.LastIndex;

    /// <summary>The voters according to the latest configuration in the log.</summary>
    public IReadOnlyCollection<string> Eligible => _eligibility.Current;

    public bool IsEligible => _eligibility.Contains(_settings.Self) && !HasLostState;

    /// <summary>
    /// Whether this peer lost its persisted state and so neither votes nor campaigns. See
    /// <see cref="RestoredState.HasLostState"/>.
    /// </summary>
    public bool HasLostState { get; private set; }

    /// <summary>
    /// Whether this peer has raised <see cref="Elected"/> for its term and has not started to release it.
    /// </summary>
    public bool IsLeader => _leadership is { IsAnnounced: true, IsReleasing: false };

    /// <summary>The peers known to be waiting for leadership, including this one, best first.</summary>
    public IReadOnlyList<WaitingPeer> WaitQueue => _waiting.InOrder(_bid, Eligible);

    /// <summary>When <see cref="Tick"/> is next due; <see cref="TimeSpan.MaxValue"/> if nothing is scheduled.</summary>
    public TimeSpan WakeAt
    {
        get
        {
            if (_leadership is { } leadership)
                return leadership.WakeAt;
            return CanCampaign && _campaignAt < _resendReleaseAt ? _campaignAt : _resendReleaseAt;
        }
    }

    private bool CanCampaign => (_bid is not null || _isInterimCandidate) && IsEligible;

    /// <summary>Processes a message that the transport has authenticated.</summary>
    public void Step(TimeSpan now, RaftMessage message)
    {
        if (message.To != _settings.Self || message.From == _settings.Self || !_settings.Peers.Contains(message.From))
            return;
        _waiting.Update(message.From, message.BidPriority, message.BidName);
        switch (message)
        {
            case PreVoteRequest request:
                HandlePreVoteRequest(now, request);
                break;
            case PreVoteResponse response:
                HandlePreVoteResponse(now, response);
                break;
            case VoteRequest request:
                HandleVoteRequest(now, request);
                break;
            case VoteResponse response:
                HandleVoteResponse(now, response);
                break;
            case AppendEntries append:
                HandleAppendEntries(now, append);
                break;
            case InstallSnapshot install:
                HandleInstallSnapshot(now, install);
                break;
            case AppendEntriesResponse response:
                HandleAppendResponse(now, response);
                break;
            case TimeoutNow notice:
                HandleTimeoutNow(now, notice);
                break;
            case LeaseReleased notice:
                HandleRelease(now, notice.Term);
                break;
        }
    }

    /// <summary>Processes the timers that are due. May be called at any time.</summary>
    public void Tick(TimeSpan now)
    {
        if (_leadership is { } leadership)
        {
            TickLeader(now, leadership);
            return;
        }

        ResendReleaseIfDue(now);
        if (CanCampaign && now >= _campaignAt)
            OnElectionTimeout(now);
    }

    /// <summary>
    /// Sets the candidacy that this peer campaigns for, until <see cref="Withdraw"/> is called or <see cref="Elected"/>
    /// is raised. After an election, call this again if other candidacies are waiting.
    /// </summary>
    public void SubmitBid(TimeSpan now, Bid bid)
    {
        var previous = _bid;
        _bid = bid;
        _isInterimCandidate = false;
        if (previous is null && _leadership is null)
            ScheduleCampaign(now);
        if (previous?.Priority != bid.Priority || previous.Name != bid.Name)
            NotifyLeader();
    }

    /// <summary>Withdraws this peer's candidacy. A term that was won but not yet announced is released.</summary>
    public void Withdraw(TimeSpan now)
    {
        if (_bid is null)
            return;
        _bid = null;
        if (_leadership is { IsAnnounced: false })
            Transfer(now, Term);
        else if (_leadership is null)
            BecomeFollower(now, Term, Leader);
        NotifyLeader();
    }

    /// <summary>
    /// Appends a command to the log. Rejected unless this peer is the announced leader of <paramref name="term"/>.
    /// </summary>
    public Proposal Propose(TimeSpan now, long term, byte[] data) => Propose(now, term, EntryKind.Command, data);

    /// <summary>
    /// Returns the state to persist, messages to send and events to handle that accumulated since the last call, or
    /// null if there are none.
    /// </summary>
    public Ready? TakeReady() => _outbox.TakeReady(_log, Commit, new HardState(Term, _vote, _promise.MaxDuration));

    private void Send(RaftMessage message)
    {
        var bid = IsEligible ? _bid : null;
        _outbox.Messages.Add(message with { BidPriority = bid?.Priority, BidName = bid?.Name ?? string.Empty });
    }

    private void NotifyLeader()
    {
        if (Leader is { } leader && leader != _settings.Self)
            Send(new CandidacyChanged(_settings.Self, leader, Term));
    }

    private void BecomeFollower(
        TimeSpan now, long term, string? leader, StepDownReason reason = StepDownReason.HigherTerm)
    {
        if (term > Term)
        {
            Term = term;
            _vote = null;
        }

        Role = RaftRole.Follower;
        Leader = leader;
        _campaign = null;
        _isInterimCandidate = false;
        if (leader is not null)
            _resendReleaseAt = TimeSpan.MaxValue;
        if (_leadership is { } leadership)
        {
            _leadership = null;
            EndLeadership(now, leadership, reason);
        }

        ScheduleCampaign(now);
    }
}
