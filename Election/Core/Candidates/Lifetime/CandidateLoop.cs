using AspireElection.History;
using AspireElection.Stores;
using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection;

/// <summary>
/// The state machine of a candidate: campaign until the lease is granted, lead until the term ends, and repeat.
/// </summary>
internal sealed class CandidateLoop : ILeadershipOwner, ILeaseListener, IHeartbeatSource
{
    private readonly ElectionContext _context;
    private readonly ElectionEventPublisher _events;
    private readonly Campaign _campaign;
    private List<Func<Leadership, Task>>? _addedWork;
    private long _mayPassOnAt = long.MinValue;
    private bool _allWereOnStandby;

    public CandidateLoop(ElectionContext context, ElectionEventPublisher events, FailoverMode failover)
    {
        _context = context;
        _events = events;
        Heartbeat = new MemberHeartbeat(context, this);
        Observer = new LeaseObserver(context, this);
        Failover = new FailoverPolicy(context, Observer, failover);
        _campaign = new Campaign(context, Observer, Failover);
    }

    public MemberHeartbeat Heartbeat { get; }

    public LeaseObserver Observer { get; }

    public FailoverPolicy Failover { get; }

    /// <inheritdoc cref="Campaign.StartedAt"/>
    public long CampaignStartedAt => _campaign.StartedAt;

    public bool IsStarted { get; set; }

    public bool IsRunning => IsStarted && !_campaign.IsStopped;

    /// <summary>Whether this node will campaign again. Unlike <see cref="IsRunning"/>, false while it drains.</summary>
    public bool IsContending => !Node.IsObserver && Node.State.Phase < NodePhase.Draining;

    public bool HasOtherCandidate =>
        Heartbeat.Recent.Any(m => m.Id != Node.Id && m.Role is not (Role.Observer or Role.Stopped));

    public Role Role => RoleOf(Node.Leadership is not null, Observer.OtherLeader);

    private LocalNode Node => _context.Node;

    private ElectionDurations Times => _context.Times;

    private TimeProvider Clock => _context.Clock;

    private YieldPolicy Yielding => new(Node.Id, Heartbeat, Observer, Times, Clock);

    public Role RoleOf(bool leads, Leader? otherLeader)
    {
        if (leads)
            return Role.Leader;

        if (!IsRunning)
            return Role.Stopped;

        if (Node.IsPassive || (IsContending && _campaign.IsSuspended))
            return Role.Observer;

        if (otherLeader is null || _events.MissesHeartbeatsOf(otherLeader))
            return Role.Candidate;

        return Role.Follower;
    }

    /// <summary>Adds work that runs in each term. Must be called before the candidate starts.</summary>
    public void AddWork(Func<Leadership, Task> work)
    {
        _addedWork ??= [];
        _addedWork.Add(work);
    }

    /// <summary>Campaigns and leads until <see cref="StopAsync"/> is called.</summary>
    /// <param name="applicationWork">The application's <see cref="ElectionOptions.WhileLeading"/> functions.</param>
    public async Task RunAsync(IReadOnlyList<Func<Leadership, Task>> applicationWork)
    {
        await _context.Threads.YieldAsync();
        var work = _addedWork is null ? applicationWork : [.. applicationWork, .. _addedWork];
        var hasLoggedStart = false;
        if (Node.IsStandby)
            ControlLog.EnteredStandby(_context.Logger, _context.Election);

        while (IsContending)
        {
            try
            {
                if (!hasLoggedStart && !_campaign.IsSuspended)
                {
                    hasLoggedStart = true;
                    _events.CampaignStarted(Failover.Guarantee);
                }

                var grant = await _campaign.TryAcquireAsync();
                if (grant is null)
                    continue;

                var term = await StartTermAsync(grant, hasWork: work.Count > 0);
                if (term is null)
                    continue;

                await term.LeadAsync(work);
                await term.FinishAsync();
                await FinishTermAsync(term.Leadership);
            }
            catch (Exception exception)
            {
                // The application's logger, listener or address function threw. Leaving the election silently would be
                // worse than campaigning again once any lease that this node still holds has expired.
                await RecoverAsync(exception);
            }
        }
    }

    /// <summary>Ends the current term, and returns whether it ended for this reason.</summary>
    public Task<bool> ResignAsync(LossReason reason) => ResignAsync(Node.LeaderLoop, reason);

    /// <summary>Drains and releases the current term, and ends the campaign.</summary>
    public async Task StopAsync()
    {
        await ResignAsync(LossReason.Stopped);
        Failover.Disable();
        _campaign.Stop();
        // A grant may have arrived before the campaign was canceled.
        await ResignAsync(LossReason.Stopped);
    }

    public void OnConductChanged(NodeConduct before, NodeConduct after)
    {
        var affectsOthers = before.Campaigns != after.Campaigns || before.Priority != after.Priority;
        // A node that stops leaves the queue and the member list instead.
        if (affectsOthers && after.ResignsBecause != LossReason.Stopped)
        {
            _campaign.Restart();
            Heartbeat.Refresh();
        }

        if (after.ResignsBecause is { } reason && before.ResignsBecause is null)
            _ = ResignAsync(reason);
    }

    public void LogStandby(bool isStandby)
    {
        if (isStandby)
            ControlLog.EnteredStandby(_context.Logger, _context.Election);
        else
            ControlLog.LeftStandby(_context.Logger, _context.Election);
    }

    Task ILeadershipOwner.ResignAsync(Leadership leadership) => ResignAsync(LoopOf(leadership), LossReason.Resigned);

    void ILeadershipOwner.OnEnded(Leadership leadership)
    {
        // If the lease was granted too late, the leadership was never published, so neither is its end.
        var term = LoopOf(leadership);
        if (term is null)
            return;

        Observer.OnOwnTermEnded(leadership.Token, leadership.EndedAtTimestamp);
        // This node may release the failed term and succeed itself, which must not look like a handover.
        if (leadership.EndedBecause is (LossReason.Expired or LossReason.Lost) and var failure)
            Observer.RecordFailure(leadership.Token, failure == LossReason.Expired ? "expired" : "lost");

        _events.WithdrawAnnouncement(leadership);
        if (!term.IsReleasing)
            Heartbeat.Refresh();
    }

    void ILeadershipOwner.PublishEnd(Leadership leadership, LossReason reason, DateTimeOffset at)
    {
        if (LoopOf(leadership) is not null)
            _events.LostLeadership(leadership, reason, at);
    }

    void ILeadershipOwner.ReportEnd(Leadership leadership, LossReason reason, DateTimeOffset at)
    {
        var term = LoopOf(leadership);
        if (term is null)
            return;

        try
        {
            _events.RecordTermEnd(leadership, reason, at);
            if (reason == LossReason.Expired)
                ReportStarvation(term);
        }
        finally
        {
            // The loop is woken last, because the report reads how long it has been waiting.
            term.OnEnded();
        }
    }

    void ILeaseListener.OnLeaseObserved(Sighting sighting, LeaseChange change)
    {
        _campaign.Observe(sighting);
        if (change == LeaseChange.Same)
            return;

        if (sighting.Leader is { } leader)
            Failover.WatchProcessOf(leader);

        _events.LeaderChanged(sighting.Leader, isSameTerm: change == LeaseChange.LeaderAgain);
        Heartbeat.RefreshSoon();
        _context.OnLeaseChanged?.Invoke();
    }

    Member IHeartbeatSource.Describe() =>
        new(_context.Election, Node.Id, Role, Node.Conduct.Priority, Node.Address, Observer.HighestTerm);

    void IHeartbeatSource.OnMembersUpdated()
    {
        var term = Node.LeaderLoop;
        if (term is not null && Yielding.HasPreferredCandidate(term, Node.Conduct.Priority))
            Preempt(term);

        _context.Environment?.OnMembersUpdated();
        var allOnStandby = Node.IsStandby && Heartbeat.Recent.All(member => member.Role == Role.Observer);
        if (allOnStandby && !_allWereOnStandby)
            ControlLog.AllOnStandby(_context.Logger, _context.Election);

        _allWereOnStandby = allOnStandby;
    }

    private void Preempt(LeaderLoop term)
    {
        var wasLeading = term.Leadership.IsTrusted && !term.IsResigning;
        // A leader ranks last only if the start of its host is overdue.
        var isForOverdueStart = wasLeading && Node.Conduct.RanksLast;
        term.Resign(LossReason.Preempted);
        if (isForOverdueStart)
            ElectionLog.Yielding(_context.Logger, _context.Labels.Own, _context.Election, "its host has not started");
    }

    /// <summary>Starts to lead. Returns null if the grant arrived too late, or is passed on.</summary>
    private async Task<LeaderLoop?> StartTermAsync(Grant grant, bool hasWork)
    {
        var window = new TrustWindow(Clock, grant.AnchoredAt + Times.TrustDuration.ToTicksOf(Clock));
        var succession = Failover.SuccessionAt(grant);
        var leadership = new Leadership(grant.Term, Clock.GetUtcNow(), window, Clock, _context.Threads, this)
        {
            StartedAt = succession.LeadingSince,
            LeaderlessBefore = succession.Leaderless,
            // Only leader work reads the details of the previous term, and a process may have thousands of elections
            // without any.
            Succession = hasWork ? succession : Succession.None,
        };
        FenceLog.Register(grant.Term, _context.Logger);
        var term = new LeaderLoop(_context, leadership, grant, _events, Heartbeat);
        // This calls the application's address function, which must not run while a term is current but unwatched.
        var self = Node.AsLeader(leadership);
        var mayLead = Node.Conduct.ResignsBecause is null && leadership.IsTrusted;
        if (!mayLead || TryPassOn())
        {
            // Release the lease without running callbacks or work.
            await term.ReleaseUnusedAsync();
            return null;
        }

        // The node's lifetime publishes its state and then reads the current term, and this method does the reverse.
        // With a memory barrier on both sides, at least one sees the other's write.
        Node.SetLeaderLoop(term);
        if (Node.Conduct.ResignsBecause is { } reason)
            term.Resign(reason);

        // The store connection may have closed while the lease grant was in flight, when there was no term to notify
        // yet.
        if (Node.IsTermInDoubt)
            term.Doubt();

        _events.BecameLeader(leadership);
        // From here on, the observer ignores a late notification that the lease was free before the grant.
        Observer.OnAcquired(self);
        term.WatchTrustWindow();
        _events.Announce();
        // Let callers that wait for the leadership run before telemetry and logging do.
        await Task.Yield();
        if (leadership.EndedBecause is null)
            _events.RecordTermStart(leadership, succession);

        Heartbeat.Refresh();
        return term;
    }

    private async Task FinishTermAsync(Leadership leadership)
    {
        Node.SetLeaderLoop(null);
        Heartbeat.RefreshSoon();
        if (leadership.EndedBecause is LossReason.Resigned && Node.SendsHeartbeats)
            await Yielding.HoldOffAsync(_campaign, leadership);
    }

    private async Task RecoverAsync(Exception exception)
    {
        try
        {
            if (Node.LeaderLoop is { } term)
                await term.AbandonAsync();

            ElectionLog.CampaignFailed(_context.Logger, _context.Election, exception);
        }
        catch (Exception)
        {
            // The application's logger or listener threw as well, so the campaign failure cannot be reported.
        }

        Node.SetLeaderLoop(null);
        await _campaign.PauseAsync(Times.LeaseDuration);
    }

    private async Task<bool> ResignAsync(LeaderLoop? term, LossReason reason)
    {
        using var detached = CallerContext.Leave();
        if (term is null || term.Completion.IsCompleted)
            return false;

        var ownWork = RunningCode.Caller?.Context == _context ? RunningCode.Caller : null;
        ownWork?.HasEndedTerm |= term.Leadership.StopReason is null;
        term.Resign(reason);
        // The term waits for its work, so that work cannot wait for the term.
        if (ownWork is not null && reason != LossReason.Stopped)
            return term.Leadership.StopReason == reason;

        await term.Completion;
        return term.Leadership.EndedBecause == reason;
    }

    /// <summary>Returns the loop that runs a leadership, or null if that is not the current one.</summary>
    private LeaderLoop? LoopOf(Leadership leadership)
    {
        var current = Node.LeaderLoop;
        return current?.Leadership == leadership ? current : null;
    }

    /// <summary>Logs if the thread pool is why a term has expired.</summary>
    private void ReportStarvation(LeaderLoop expired)
    {
        var hasReachedLimit = _context.Backup?.ReportLimit(expired) == true;
        if (!hasReachedLimit)
            _context.Health.ReportStarvedTerm();
    }

    /// <summary>
    /// Whether to release a new lease to a started node, for a store whose queue ignores priorities. That node may have
    /// died, so the next lease is kept.
    /// </summary>
    private bool TryPassOn()
    {
        if (!Node.Conduct.RanksLast || Clock.GetTimestamp() < _mayPassOnAt)
            return false;

        _mayPassOnAt = Clock.After(Times.LeaseDuration * 2);
        return Heartbeat.Recent.Where(member => member.Id != Node.Id && !NodeRules.IsInLastPlace(member))
            .Any(member => member.Role is Role.Follower or Role.Candidate);
    }
}
