using System.Diagnostics.CodeAnalysis;
using AspireElection.Telemetry;
using AspireElection.Timing;
using Microsoft.Extensions.Logging;

namespace AspireElection;

/// <summary>
/// The election part of a <see cref="Candidate"/>, which migrations and partitions also use for their leases. It
/// creates the loops, and starts and stops them in the order that safety requires, as directed by its
/// <see cref="Lifetime"/>.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The token source has no timer and no wait handle to free.")]
internal sealed class CandidateCore
{
    /// <summary>A successor is elected within this many retry periods.</summary>
    private const int SuccessionPeriods = 2;

    private readonly CancellationTokenSource _stopping = new();

    // The options are kept only until the candidate starts, because callbacks and leader work may be added to them
    // until then.
    private ElectionOptions? _options;
    private Task _observing = Task.CompletedTask;
    private Task _heartbeats = Task.CompletedTask;
    private Task _monitoring = Task.CompletedTask;

    public CandidateCore(
        string election,
        IElectionStore store,
        ElectionOptions options,
        ILogger? logger,
        ElectionRuntime runtime,
        CandidatePurpose purpose,
        CandidateId? sharedId = null)
    {
        ThrowIfInvalid(election, options);
        var times = ElectionDurations.From(options);
        var mode = FailoverMode.Of(options, store, runtime.Threads, purpose);
        var id = sharedId ??
            CandidateId.Create(options.NodeId, options.InstanceId, runtime.Random, mode.LivenessName);
        var isMuted = purpose != CandidatePurpose.Application;
        var telemetry = new ElectionTelemetry(this, store.Kind, options.ElectionAttributes, isMuted);
        var node = new LocalNode(id, options, purpose);
        Context = new ElectionContext(election, store, times, runtime, NonThrowingLogger.Wrap(logger), telemetry, node)
        {
            Lifetime = new NodeLifetime(this),
        };
        Events = new ElectionEventPublisher(Context, options.Announcements);
        Loop = new CandidateLoop(Context, Events, mode);
        _options = options;
    }

    public ElectionContext Context { get; }

    public ElectionEventPublisher Events { get; }

    public CandidateLoop Loop { get; }

    public NodeLifetime Lifetime => Context.Lifetime;

    /// <summary>Null for the candidate of a migration or a partition.</summary>
    public ICandidateWorkload? Workload { get; init; }

    /// <summary>Canceled when the candidate stops, after its last term has ended.</summary>
    public CancellationToken Stopping => _stopping.Token;

    /// <summary>The task of <see cref="CandidateLoop.RunAsync"/>.</summary>
    public Task Campaigning { get; private set; } = Task.CompletedTask;

    public string Election => Context.Election;

    public CandidateId Id => Node.Id;

    public Leadership? Leadership => Node.Leadership;

    public bool IsLeader => Leadership is not null;

    public Leader? Leader => Leadership is { } own ? Node.AsLeader(own) : Loop.Observer.OtherLeader;

    /// <summary>How long the store has been unavailable, or zero while it is available.</summary>
    public TimeSpan StoreOutage => Loop.IsRunning ? Context.Health.Outage : TimeSpan.Zero;

    private LocalNode Node => Context.Node;

    public ElectionSnapshot Snapshot()
    {
        // The observer is read before the leadership. In the other order, a snapshot could report this node's new term
        // with IsLeader false, although the node leads in that term a moment later.
        var (other, endsAt, seenTerm, transitions) = Loop.Observer.View;
        var own = Leadership;
        var leader = own is null ? other : Node.AsLeader(own);
        var (role, term) = (Loop.RoleOf(own is not null, other), own?.Token ?? seenTerm);
        var leaseRemaining = TimeSpan.Zero;
        // This node stops trusting its own lease one safety margin before the lease expires.
        if (own is not null)
            leaseRemaining = own.TrustLeft + Context.Times.Margin;
        else if (leader is not null)
            leaseRemaining = Context.Clock.Until(endsAt);

        return new ElectionSnapshot(
            Election,
            Context.Store.Kind,
            Id,
            role,
            term,
            own is not null,
            leader,
            leaseRemaining,
            Node.State.Priority,
            transitions,
            MemberRoles.Reconcile(Loop.Heartbeat.Members, Id, role, term, leader))
        {
            StoreRoundTrip = Loop.Heartbeat.RoundTrip,
        };
    }

    /// <summary>
    /// Starts the candidate if needed, and waits until it leads. A handover does not wait for the caller.
    /// </summary>
    public async Task<Leadership> UntilLeadingAsync(CancellationToken cancellationToken)
    {
        if (Node.IsObserver)
        {
            throw new InvalidOperationException(
                $"{Id.NodeId} is an observer of election '{Election}' and never leads; start it with StartAsync.");
        }

        using var changes = Events.Subscribe();
        Lifetime.TryStart();
        if (Leadership is { } held)
            return held;
        await foreach (var change in changes.ReadAsync(cancellationToken))
        {
            if (change is ElectionChange.BecameLeader { Leadership: { IsTrusted: true } won })
                return won;
        }

        throw new OperationCanceledException($"The candidate {Id} of election '{Election}' was stopped.");
    }

    /// <summary>
    /// Resigns, and does not campaign until the duration has passed, the token is canceled or no other node leads.
    /// </summary>
    public async Task YieldLeadershipAsync(string reason, TimeSpan duration, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(duration, Context.Clock);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token, Stopping);
        using var abstention = Lifetime.Abstain();
        var resignation = Loop.ResignAsync(LossReason.Resigned);
        ElectionLog.Yielding(Context.Logger, Context.Labels.Own, Election, reason);
        await resignation;
        var leaderlessPeriods = 0;
        while (leaderlessPeriods < SuccessionPeriods && !end.IsCancellationRequested)
        {
            await Context.Clock.PauseAsync(Context.Times.RetryPeriod, end.Token);
            var hasLeader = IsLeader || Loop.Observer.OtherLeader is not null;
            leaderlessPeriods = hasLeader ? 0 : leaderlessPeriods + 1;
        }
    }

    public void StartLoops()
    {
        Loop.IsStarted = true;
        Context.Telemetry.Register();
        var work = _options!.WorkIfAny?.Select(each => Context.Code.Track(Workload!.Gate(each))).ToArray() ?? [];
        if (_options.CallbacksIfAny is { } callbacks)
            Events.StartCallbacks(callbacks, () => Loop.IsContending);
        _options = null;
        _observing = DetachedTask.Start(() => Loop.Observer.RunAsync(Stopping));
        if (Node.SendsHeartbeats)
            _heartbeats = DetachedTask.Start(Loop.Heartbeat.RunAsync);
        if (!Node.IsObserver)
            Campaigning = DetachedTask.Start(() => Loop.RunAsync(work));
        _monitoring = Events.MonitorLocalLeaderAsync(Stopping);
        Workload?.OnStarted();
    }

    public async Task StopLoopsAsync()
    {
        var workloadStopped = Workload?.StopAsync() ?? Task.CompletedTask;
        await Loop.StopAsync();
        // A store's callbacks may block, and the caller may have other candidates to stop.
        var heartbeatStopped = Loop.Heartbeat.StopAsync();
        await Context.Threads.CancelAsync(_stopping);
        Loop.Observer.Stop();
        await heartbeatStopped;
        Loop.Failover.StopWatchingProcess();
        if (Loop.IsStarted)
        {
            await WaitForLoopsAsync();
            if (Node.SendsHeartbeats)
                await LeaveAsync();
        }

        await workloadStopped;
        await Events.CompleteAsync();
        Context.Telemetry.Unregister();
    }

    private Task LeaveAsync() =>
        Task.WhenAll(Loop.Heartbeat.LeaveAsync(), Context.Environment?.LeaveAsync() ?? Task.CompletedTask);

    private static void ThrowIfInvalid(string election, ElectionOptions options)
    {
        var problems = ElectionOptionsValidator.Problems(election, options);
        if (problems.Count > 0)
        {
            var messages = problems.Select(p => $"{p.Setting} is {p.Value}; allowed: {p.Allowed}");
            throw new ArgumentException(string.Join("; ", messages));
        }

        var announcements = options.Announcements;
        if (announcements is not null && announcements.Election != election)
        {
            throw new ArgumentException(
                $"Announcements belongs to election '{announcements.Election}'; allowed: one for '{election}'");
        }
    }

    /// <summary>
    /// Waits for the candidate's loops for at most one lease duration, so that a store that ignores cancellation cannot
    /// block shutdown. A term that holds its lease for an exit outlasts the stop.
    /// </summary>
    private async Task WaitForLoopsAsync()
    {
        var limit = Context.Times.LeaseDuration;
        var campaigning = Node.LeaderLoop is { Leadership.EndsWithProcess: true } ? Task.CompletedTask : Campaigning;
        try
        {
            await Task.WhenAll(_observing, _heartbeats, campaigning, _monitoring).WaitAsync(limit, Context.Clock);
        }
        catch (TimeoutException exception)
        {
            ElectionLog.StoreHangs(Context.Logger, Context.Store.Kind, Election, limit.TotalSeconds, exception);
        }
    }
}
