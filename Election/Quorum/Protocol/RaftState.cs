namespace AspireElection.Stores.Quorum.Protocol;

/// <summary>
/// The Raft state machine of one peer in one group (extended Raft paper, 2014; Ongaro's thesis). Like etcd/raft, it has
/// no clock, network, disk or thread. The driver calls one method at a time, passing its monotonic time, and processes
/// <see cref="TakeReady"/> before the next call.
/// </summary>
/// <remarks>
/// It differs from the paper in three ways. A follower that confirms a heartbeat with a lease grants no vote until the
/// lease expires or is released. A leader sends heartbeats only on request (<see cref="Beat"/>), so a term
/// ends if it is not renewed. Only peers with a waiting candidacy campaign.
/// </remarks>
internal sealed partial class RaftState
{
    private readonly RaftSettings _settings;
    private readonly Random _random;
    private readonly RaftLog _log;
    private readonly Eligibility _eligibility;
    private readonly LeasePromise _promise;
    private readonly WaitingPeers _waiting;
    private readonly Outbox _out = new();
    private readonly Reachability _reach;

    private string? _vote;
    private Bid? _bid;
    private TimeSpan _campaignAt;

    /// <param name="settings">The configuration of this peer.</param>
    /// <param name="restored">The state read from disk.</param>
    /// <param name="random">The source of jitter for election timeouts.</param>
    /// <param name="now">
    /// The driver's monotonic time. A restored lease promise runs for its full duration from here.
    /// </param>
    public RaftState(RaftSettings settings, RestoredState restored, Random random, TimeSpan now)
    {
        _settings = settings;
        _random = random;
        _log = new RaftLog(restored.Snapshot, restored.Entries);
        _eligibility = new Eligibility(restored.Snapshot?.Eligible ?? settings.InitialEligible ?? settings.Peers);
        foreach (var entry in _log.From(_log.FirstIndex))
            _eligibility.Appended(entry);
        // The peer may have crashed between persisting an entry and persisting its term.
        Term = Math.Max(restored.HardState?.Term ?? 0, _log.LastTerm);
        _vote = restored.HardState is { } hard && hard.Term == Term ? hard.Vote : null;
        _promise = new LeasePromise(Term, restored.HardState?.Promised ?? TimeSpan.Zero, now);
        // A release entry is valid even if uncommitted, because it is appended only after the leader has stepped down.
        foreach (var entry in _log.From(_log.FirstIndex).Where(e => e.Kind == EntryKind.Released))
            _promise.Release(entry.Term);
        _waiting = new WaitingPeers(settings.Self);
        _reach = new Reachability(_out);
        HasForgotten = restored.Forgotten;
        Commit = _log.SnapshotIndex;
        _out.StartAt(Commit, restored.HardState);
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

    public bool IsEligible => _eligibility.Has(_settings.Self) && !HasForgotten;

    /// <summary>
    /// Whether this peer lost its persisted state and so neither votes nor campaigns. See
    /// <see cref="RestoredState.Forgotten"/>.
    /// </summary>
    public bool HasForgotten { get; private set; }

    /// <summary>
    /// Whether this peer has raised <see cref="Elected"/> for its term and has not started to release it.
    /// </summary>
    public bool Leads => _seat is { Announced: true, Releasing: false };

    /// <summary>The peers known to be waiting for leadership, including this one, best first.</summary>
    public IReadOnlyList<WaitingPeer> Line => _waiting.InOrder(_bid, Eligible);

    /// <summary>When <see cref="Tick"/> is next due; <see cref="TimeSpan.MaxValue"/> if nothing is scheduled.</summary>
    public TimeSpan WakeAt
    {
        get
        {
            if (_seat is { } seat)
                return seat.WakeAt;
            return MayStand && _campaignAt < _repeatAt ? _campaignAt : _repeatAt;
        }
    }

    private bool MayStand => (_bid is not null || _standsForOthers) && IsEligible;

    /// <summary>Processes a message that the transport has authenticated.</summary>
    public void Step(TimeSpan now, RaftMessage message)
    {
        if (message.To != _settings.Self || message.From == _settings.Self || !_settings.Peers.Contains(message.From))
            return;
        _waiting.Heard(message.From, message.BidPriority, message.BidName);
        switch (message)
        {
            case PreVoteRequest request:
                AnswerPreVote(now, request);
                break;
            case PreVoteAnswer answer:
                CountPreVote(now, answer);
                break;
            case VoteRequest request:
                AnswerVote(now, request);
                break;
            case VoteAnswer answer:
                CountVote(now, answer);
                break;
            case Append append:
                Follow(now, append);
                break;
            case InstallSnapshot install:
                Install(now, install);
                break;
            case AppendAnswer answer:
                TakeAnswer(now, answer);
                break;
            case TimeoutNow told:
                StandAtOnce(now, told);
                break;
            case SeatReleased told:
                HearRelease(now, told.Term);
                break;
        }
    }

    /// <summary>Processes the timers that are due. May be called at any time.</summary>
    public void Tick(TimeSpan now)
    {
        if (_seat is { } seat)
        {
            Lead(now, seat);
            return;
        }

        RepeatReleasedIfDue(now);
        if (MayStand && now >= _campaignAt)
            StandAgain(now);
    }

    /// <summary>
    /// Sets the candidacy that this peer campaigns for, until <see cref="Withdraw"/> is called or <see cref="Elected"/>
    /// is raised. After an election, the driver calls this again if other candidacies are waiting.
    /// </summary>
    public void Stand(TimeSpan now, Bid bid)
    {
        var stood = _bid;
        _bid = bid;
        _standsForOthers = false;
        if (stood is null && _seat is null)
            PlanCampaign(now);
        if (stood?.Priority != bid.Priority || stood.Name != bid.Name)
            TellLeader();
    }

    /// <summary>Withdraws this peer's candidacy. A term that was won but not yet announced is released.</summary>
    public void Withdraw(TimeSpan now)
    {
        if (_bid is null)
            return;
        _bid = null;
        if (_seat is { Announced: false })
            Transfer(now, Term);
        else if (_seat is null)
            BecomeFollower(now, Term, Leader);
        TellLeader();
    }

    /// <summary>
    /// Appends a command to the log. Rejected unless this peer is the announced leader of <paramref name="term"/>.
    /// </summary>
    public Proposal Propose(TimeSpan now, long term, byte[] data) => Propose(now, term, EntryKind.Command, data);

    /// <summary>Returns the work accumulated since the last call, or null if there is none.</summary>
    public Ready? TakeReady() => _out.Take(_log, Commit, new HardState(Term, _vote, _promise.Longest));

    private void Send(RaftMessage message)
    {
        var bid = IsEligible ? _bid : null;
        _out.Messages.Add(message with { BidPriority = bid?.Priority, BidName = bid?.Name ?? string.Empty });
    }

    private void TellLeader()
    {
        if (Leader is { } leader && leader != _settings.Self)
            Send(new Waits(_settings.Self, leader, Term));
    }

    private void BecomeFollower(TimeSpan now, long term, string? leader, LostBecause because = LostBecause.HigherTerm)
    {
        if (term > Term)
        {
            Term = term;
            _vote = null;
        }

        Role = RaftRole.Follower;
        Leader = leader;
        _campaign = null;
        _standsForOthers = false;
        if (leader is not null)
            _repeatAt = TimeSpan.MaxValue;
        if (_seat is { } seat)
        {
            _seat = null;
            Leave(now, seat, because);
        }

        PlanCampaign(now);
    }
}
