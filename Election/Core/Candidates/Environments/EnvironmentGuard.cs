using AspireElection.Failover;
using AspireElection.History;
using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection;

/// <summary>
/// Keeps two environments of one application from sharing an election. A <em>rival</em> is an active member whose name
/// conflicts with this node's. Each side decides only whether it has to yield itself.
/// </summary>
/// <remarks>The checks run one at a time, and never fail.</remarks>
internal sealed class EnvironmentGuard(CandidateCore node, DeploymentName own)
{
    /// <summary>How long a store that has just responded, and then hangs, can delay the caller of a check.</summary>
    private static readonly TimeSpan MaxWaitForStore = TimeSpan.FromSeconds(3);

    private readonly MemberNames _names = new(node.Context, own);
    private readonly Lock _gate = new();
    private Task? _first;
    private Task _last = Task.CompletedTask;
    private bool _isQueued;
    private volatile string? _conflict;
    private long _foreignTerm;

    /// <summary>The heartbeats in the first member list. Those members may have crashed long ago.</summary>
    private Dictionary<CandidateId, DateTimeOffset>? _firstHeartbeats;
    private bool _hasAwaitedHeartbeat;
    private long _identifiedTerm;
    private long _rivalSeenAt;
    private CandidateId? _loggedRival;

    public DeploymentName Name => own;

    /// <summary>Why this node is excluded from the election, or null.</summary>
    public string? Conflict => _conflict;

    private ElectionContext Context => node.Context;

    private TimeProvider Clock => Context.Clock;

    private bool IsSuspected => Context.Node.State.Exclusion == Exclusion.Suspected;

    /// <summary>Whether another environment may have written a value in this term.</summary>
    public bool IsForeign(long term) => _conflict is not null || term <= Volatile.Read(ref _foreignTerm);

    /// <summary>Begins the first check, unless it has begun or the node is on standby.</summary>
    public void Begin()
    {
        lock (_gate)
        {
            if (!Context.Node.IsStandby)
                _first ??= Enqueue(CheckBeforeJoiningAsync);
        }
    }

    /// <summary>Waits for the first check. Call it only if the store has just responded.</summary>
    public async Task WaitAsync(CancellationToken cancellationToken)
    {
        Begin();
        await (_first ?? Task.CompletedTask).CompletesWithinAsync(MaxWaitForStore, Clock, cancellationToken);
        cancellationToken.ThrowIfCancellationRequested();
        await WaitIfSuspectedAsync(cancellationToken);
    }

    /// <summary>Fails a start by what is known. It waits only for a rival's sign of life.</summary>
    /// <exception cref="InvalidOperationException">This node is excluded.</exception>
    public async Task ThrowIfExcludedAsync(CancellationToken cancellationToken)
    {
        await WaitIfSuspectedAsync(cancellationToken);
        if (_conflict is { } conflict)
            throw new InvalidOperationException(conflict);
    }

    public void OnMembersUpdated()
    {
        lock (_gate)
        {
            if (_isQueued || (_last.IsCompleted && !NeedsCheck(node.Loop.Heartbeat.Members)))
                return;

            _isQueued = true;
            var check = Enqueue(CheckAsMemberAsync);
            if (!Context.Node.IsStandby)
                _first ??= check;
        }
    }

    /// <inheritdoc cref="MemberNames.LeaveAsync"/>
    public Task LeaveAsync() => _names.LeaveAsync();

    private Task WaitIfSuspectedAsync(CancellationToken cancellationToken)
    {
        lock (_gate)
            return IsSuspected ? _last.WaitAsync(cancellationToken) : Task.CompletedTask;
    }

    private bool NeedsCheck(IReadOnlyList<Member> members)
    {
        if (_conflict is not null)
            return true;

        var isSettled = _firstHeartbeats is not null && _names.IsCurrent(members) && !members.Any(IsRival);
        return !isSettled && !Context.Node.IsStandby;
    }

    private Task Enqueue(Func<CancellationToken, Task> check)
    {
        var previous = _last;
        return _last = DetachedTask.Start(RunAsync);

        async Task RunAsync()
        {
            await previous;
            await Context.Threads.YieldAsync();
            try
            {
                using var untraced = Context.Telemetry.StartUntracedWait();
                using var call = Context.Threads.Isolate(node.Stopping);
                await check(call.Token);
            }
            catch (Exception)
            {
                // The next heartbeat tries again, and the candidate reports an outage.
            }
        }
    }

    private async Task CheckBeforeJoiningAsync(CancellationToken cancellationToken)
    {
        await _names.ReadAsync(cancellationToken);
        // Every other environment reports itself, but Production may not have.
        if (own.IsProduction && !_names.HasConflict)
            return;

        var members = await ListMembersAsync(cancellationToken);
        await DecideAsync(members, cancellationToken);
    }

    private async Task CheckAsMemberAsync(CancellationToken cancellationToken)
    {
        lock (_gate)
            _isQueued = false;

        if (Context.Node.IsStandby)
        {
            SetConflict(null);
            return;
        }

        var heartbeat = node.Loop.Heartbeat;
        await _names.UpdateAsync(heartbeat.Members, cancellationToken);
        await DecideAsync(heartbeat.Recent, cancellationToken);
    }

    private async Task DecideAsync(IReadOnlyList<Member> members, CancellationToken cancellationToken)
    {
        _firstHeartbeats ??= members.DistinctBy(m => m.Id).ToDictionary(m => m.Id, m => m.LastHeartbeat);
        var history = await IdentifyLeaderAsync(members, cancellationToken);
        var rivals = members.Where(IsRival).ToList();
        if (rivals.Count == 0)
        {
            ReadmitIfDue(members);
            return;
        }

        _rivalSeenAt = Clock.GetTimestamp();
        if (_conflict is not null)
            return;

        history ??= await ReadHistoryAsync(cancellationToken);
        var terms = ListTerms(members, history);
        var foreignTerms = terms.Where(term => own.ConflictsWith(term.Name)).Select(term => term.Token);
        Volatile.Write(ref _foreignTerm, foreignTerms.Append(_foreignTerm).Max());
        if (rivals.Exists(HasPrecedence))
            await YieldIfLiveAsync(rivals.FindAll(HasPrecedence), HasPrecedence, cancellationToken);
        else
            WarnAbout(rivals.Find(IsProvenLive));

        bool HasPrecedence(Member member) =>
            IsRival(member) && EnvironmentPrecedence.Precedes(_names.Of(member)!, own, terms);
    }

    /// <summary>
    /// Production reports its name only after it has seen this node, but the history already names its leader. Returns
    /// the history if it was read.
    /// </summary>
    private async Task<IReadOnlyList<Transition>?> IdentifyLeaderAsync(
        IReadOnlyList<Member> members, CancellationToken cancellationToken)
    {
        var leader = members.Where(member => member.Role == Role.Leader).MaxBy(member => member.Term);
        if (own.IsProduction || leader is null)
            return null;

        if (_names.Of(leader) is not null || leader.Term == _identifiedTerm)
            return null;

        var history = await ReadHistoryAsync(cancellationToken);
        _identifiedTerm = leader.Term;
        var transition = history.LastOrDefault(each => each.Term == leader.Term && each.Node == leader.Id.NodeId);
        if (DeploymentName.Parse(transition?.Deployment) is { } name)
            _names.Learn(leader, name);

        return history;
    }

    /// <summary>Includes the current term, which the history may still lack.</summary>
    private List<NamedTerm> ListTerms(IReadOnlyList<Member> members, IReadOnlyList<Transition> history)
    {
        var recorded = history.Select(each => new NamedTerm(each.Term, DeploymentName.Parse(each.Deployment)));
        var current = members.Where(member => member.Role == Role.Leader && _names.Of(member) is not null)
            .Select(leader => new NamedTerm(leader.Term, _names.Of(leader)));
        return [.. recorded, .. current];
    }

    private async Task YieldIfLiveAsync(
        List<Member> rivals, Func<Member, bool> hasPrecedence, CancellationToken cancellationToken)
    {
        try
        {
            var rival = rivals.Find(IsProvenLive) ??
                await AwaitHeartbeatAsync(rivals, hasPrecedence, cancellationToken);
            if (rival is null || Context.Node.IsStandby)
                return;

            _rivalSeenAt = Clock.GetTimestamp();
            var conflict = Explain(rival);
            SetConflict(conflict);
            EnvironmentLog.Excluded(Context.Logger, conflict);
        }
        finally
        {
            if (IsSuspected)
                node.Lifetime.SetExclusion(Exclusion.None);
        }
    }

    /// <summary>
    /// Returns the first rival whose heartbeat advances, or null once that is overdue. Only a node's first decision
    /// waits, because afterwards its own heartbeats show who is alive.
    /// </summary>
    private async Task<Member?> AwaitHeartbeatAsync(
        List<Member> rivals, Func<Member, bool> hasPrecedence, CancellationToken cancellationToken)
    {
        rivals.RemoveAll(HasExited);
        if (_hasAwaitedHeartbeat || rivals.Count == 0)
            return null;

        _hasAwaitedHeartbeat = true;
        var age = Clock.GetUtcNow() - rivals.Max(rival => rival.LastHeartbeat);
        var patience = Context.Times.HeartbeatPeriod * 1.5;
        if (age >= patience)
            return null;

        var overdueAt = Clock.After(age > TimeSpan.Zero ? patience - age : patience);
        node.Lifetime.SetExclusion(Exclusion.Suspected);
        while (rivals.Count > 0 && Clock.GetTimestamp() < overdueAt)
        {
            await Task.Delay(Context.Times.RetryPeriod / 4, Clock, cancellationToken);
            rivals = [.. (await ListMembersAsync(cancellationToken)).Where(hasPrecedence)];
            if (rivals.Find(IsProvenLive) is { } live)
                return live;
        }

        return null;
    }

    /// <summary>The delay outlasts a restart of the rival. A node on standby shows a deliberate switch.</summary>
    private void ReadmitIfDue(IReadOnlyList<Member> members)
    {
        if (_conflict is null)
            return;

        if (Clock.GetElapsedTime(_rivalSeenAt) < Context.Times.NodeTimeout && !members.Any(member => member.IsStandby))
            return;

        SetConflict(null);
        EnvironmentLog.Readmitted(Context.Logger, Context.Election);
    }

    private void SetConflict(string? conflict)
    {
        if (conflict == _conflict)
            return;

        _conflict = conflict;
        node.Lifetime.SetExclusion(conflict is null ? Exclusion.None : Exclusion.Excluded);
        node.Workload?.OnPassiveChanged();
    }

    private void WarnAbout(Member? rival)
    {
        if (rival is null || rival.Id == _loggedRival)
            return;

        _loggedRival = rival.Id;
        EnvironmentLog.Intruded(Context.Logger, Context.Election, rival.Id.NodeId, _names.Of(rival)!.Environment);
    }

    private string Explain(Member rival)
    {
        var other = _names.Of(rival)!.Environment;
        return $"Election '{Context.Election}' belongs to the environment '{other}', in which node {rival.Id.NodeId} " +
            $"runs '{own.Application}'. This node is in '{own.Environment}', so it must not lead, migrate or use the " +
            "shared caches. Give each environment a separate key prefix, schema or store. If they are meant to share " +
            $"the election, as with a canary, set AspireElection:{nameof(ElectionOptions.EnvironmentName)} to " +
            $"'{other}' on this node.";
    }

    private static bool IsActive(Member member) => member.Role is Role.Leader or Role.Follower or Role.Candidate;

    private bool IsRival(Member member) => IsActive(member) && own.ConflictsWith(_names.Of(member));

    private bool IsProvenLive(Member member) =>
        !_firstHeartbeats!.TryGetValue(member.Id, out var first) || first != member.LastHeartbeat;

    private bool HasExited(Member member) => node.Loop.Failover.Mode.OnProcessExit &&
        LivenessSocket.NameIn(member.Id.Incarnation) is { } channel && ProcessExitWatch.HasExited(channel);

    private Task<IReadOnlyList<Member>> ListMembersAsync(CancellationToken cancellationToken) =>
        Context.Store.ListAsync(Context.Election, cancellationToken)
            .WithTimeout(Context.Times.MembershipTimeout, Clock, cancellationToken);

    private Task<IReadOnlyList<Transition>> ReadHistoryAsync(CancellationToken cancellationToken) =>
        new ValueTask<IReadOnlyList<Transition>>(
                Transition.ReadAllAsync(Context.Store, Context.Election, cancellationToken))
            .WithTimeout(Context.Times.MembershipTimeout, Clock, cancellationToken);
}
