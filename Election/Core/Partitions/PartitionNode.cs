using System.Diagnostics.CodeAnalysis;
using AspireElection.Jobs;
using AspireElection.Stores;
using AspireElection.Timing;

namespace AspireElection.Partitions;

/// <summary>
/// This node's part in one partitioned service. On each tick it reports its partitions, reads what has changed, plans
/// if it leads the planning election, and applies the plan. No step depends on a single message.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The token source has no timer and no wait handle to free.")]
internal sealed class PartitionNode
{
    private readonly PlanLedger _ledger;
    private readonly Roster _roster;
    private readonly PartitionRecords _records;
    private readonly PlanningRole _planning;
    private readonly RenameCheck _rename;
    private readonly Departure _departure;
    private readonly NodeLog _log;
    private readonly WakeSignal _wake;
    private readonly CancellationTokenSource _stopping = new();
    private Task _loop = Task.CompletedTask;
    private Task _schedulePoll = Task.CompletedTask;
    private Task? _commandPoll;
    private TaskCompletionSource? _keyConfirmation;
    private volatile Lazy<PartitionMap> _map;
    private (PartitionPlan?, long, Commands, object?) _mappedFor;
    private Member? _reported;
    private long _reportedAt;
    private long _requestedRefreshes;
    private long _completedRefreshes;
    private long? _disabledAt;
    private long? _outdatedSince;
    private volatile bool _isLeaving;
    private volatile bool _mustReadPlan;

    public PartitionNode(PartitionService service)
    {
        Service = service;
        _wake = new WakeSignal(Clock, Context.Times.ClockCheckInterval);
        _ledger = new PlanLedger(Context.Store, Service.PlanElection, Clock);
        _roster = new Roster(Clock, Service.Self);
        Local = new LocalPartitions(Service, _wake.Set);
        _planning = new PlanningRole(Service, _ledger, _roster, Local, _wake.Set);
        _rename = new RenameCheck(Service, _ledger);
        _departure = new Departure(Service, _wake.Set);
        _log = new NodeLog(Service);
        _records = new PartitionRecords(Context.Store, Context.Election, Service.Name, Clock);
        _map = new(MapBuilder.Build(_records, null, [], [], default));
    }

    public PartitionService Service { get; }

    public LocalPartitions Local { get; }

    /// <summary>The map as of the last successful tick.</summary>
    public PartitionMap Map => _map.Value;

    /// <summary>Whether <see cref="Map"/> is current, because the last tick succeeded.</summary>
    public bool IsCurrent { get; private set; }

    public bool IsLeaving => _isLeaving;

    public bool IsPlanner => _planning.Leadership is not null;

    /// <summary>Whether the node holds the leases of removed keys as a planner would, because a test plans.</summary>
    public bool KeepsRemovedKeys { get; set; }

    /// <summary>Whether a tick has begun and ended since the last <see cref="Refresh"/>, or none will.</summary>
    public bool HasRefreshed =>
        _loop.IsCompleted || Volatile.Read(ref _completedRefreshes) == Volatile.Read(ref _requestedRefreshes);

    /// <summary>The version of the plan that this node has applied, or 0.</summary>
    public long AppliedVersion { get; private set; }

    /// <summary>Why this node's requests keep failing or why it refuses the stored plan, or null.</summary>
    public string? Error => _log.Error ?? Refusal;

    private ElectionContext Context => Service.Context;

    private TimeProvider Clock => Context.Clock;

    private PartitionTimes Times => Service.Times;

    private CommandFeed Commands => Service.Work.Commands;

    /// <summary>Why this node cannot follow the stored plan or must not write the first, or null.</summary>
    public string? Refusal
    {
        get
        {
            if (_ledger.HasNewerFormat)
                return "a later release has written the plan in a new format. Update this node";

            if (_ledger.Plan is { } stored && stored.Count != Service.Definition.Count)
                return MapBuilder.DescribeMismatch(Service.Definition.Count, stored.Count);

            return _rename.Refusal;
        }
    }

    /// <summary>Whether this node accepts partitions.</summary>
    private bool IsAvailable =>
        !_isLeaving && Commands.HasRead && Service.IsEnabled && Refusal is null && !WaitsForOtherLeader &&
        _rename.HasPassed;

    /// <summary>A test chooses the owners itself, so its nodes only hold back the work.</summary>
    private bool WaitsForOtherLeader =>
        Service.Gate.Wait is { NeedsOtherLeader: true } && !StoreCapabilities.Of(Context.Store).PlansPartitions;

    /// <summary>
    /// Nodes that are starting, or reconnecting after an outage, get time to report first. If this node was disabled
    /// long ago, other nodes are meant to run the work, and their absence is an outage.
    /// </summary>
    private bool IsDisabledEverywhere =>
        IsCurrent && !_isLeaving && !_roster.HasAvailablePeer &&
        _disabledAt is { } since && Clock.GetElapsedTime(since) < WorkDefinition.RolloutTime &&
        Clock.GetElapsedTime(_roster.ChangedAt) >=
        (_roster.HasUnresponsive ? Times.LeaseDuration : Times.FirstPlanDelay);

    /// <summary>The time of the last read that proved that no lost lease can still be trusted.</summary>
    private long IntactAt =>
        _ledger is { IsIntact: true, Plan.IsRecovering: false } && !IsLossRecent ? _ledger.ReadAt : long.MinValue;

    private bool IsLossRecent => _ledger.ReadAt < _ledger.LossNoticedAt + Times.LeaseDuration.ToTicksOf(Clock);

    /// <param name="ready">Completes when the application's code may run.</param>
    public void Start(Task ready) => _loop = DetachedTask.Start(() => RunAsync(ready));

    /// <summary>Applies standby and reads the plan, without waiting for the next tick.</summary>
    public void Refresh()
    {
        // The loop closes the leases too, but it may be blocked in the application's logger.
        if (Context.Node.IsPassive)
            Local.ResignAll();

        Interlocked.Increment(ref _requestedRefreshes);
        _wake.Set();
    }

    /// <summary>Hands all partitions to their successors, and leaves the member list.</summary>
    public async Task StopAsync()
    {
        if (IsCurrent && Local.OwnedCount > 0)
            await _departure.WaitAsync();
        _isLeaving = true;
        _wake.Set();
        // The reports continue during the drain, so that the planner does not take it for a crash.
        await Task.WhenAll(Local.StopAsync(inWaves: IsCurrent && _roster.HasAvailablePeer), _planning.StopAsync());
        _stopping.Cancel();
        _wake.Set();
        await _loop;
        if (_reported is not null)
            await TryAsync(LeaveAsync, RequestTimeout.Cleanup, CancellationToken.None);

        async Task LeaveAsync(CancellationToken limit) =>
            await Context.Store.LeaveAsync(Service.PlanElection, Service.Self, limit);
    }

    private async Task RunAsync(Task ready)
    {
        await Context.Threads.YieldAsync();
        var stopping = _stopping.Token;
        await ready.CompletesWithinAsync(Timeout.InfiniteTimeSpan, Clock, stopping);
        PartitionMetrics.Register(this);
        var (dueAt, plannerDueAt) = (long.MinValue, long.MaxValue);
        while (!stopping.IsCancellationRequested)
        {
            var notBefore = Clock.After(Times.MinTick);
            var isRegular =
                Clock.GetTimestamp() >= Math.Min(dueAt, plannerDueAt) || (_planning.IsDue && IsCurrent);
            if (Clock.GetTimestamp() >= dueAt)
                dueAt = Clock.After(Times.Tick);
            try
            {
                await TickAsync(isRegular, stopping);
            }
            catch (Exception exception)
            {
                // Ending the loop would leave the partitions without a plan.
                _log.OnUnexpected(exception);
            }

            if (IsCurrent && (_departure.IsPending || Clock.GetElapsedTime(_roster.ChangedAt) < Times.FastPeriod))
                dueAt = Math.Min(dueAt, Clock.After(Times.FastTick));
            plannerDueAt = _planning.DueAt;
            if (await _wake.WaitUntilAsync(Math.Min(dueAt, plannerDueAt)))
                await Clock.PauseAsync(Clock.Until(notBefore).ForTimer(), stopping);
        }

        PartitionMetrics.Unregister(this);
    }

    private async Task TickAsync(bool isRegular, CancellationToken stopping)
    {
        PollSchedule();
        var refreshes = Volatile.Read(ref _requestedRefreshes);
        _keyConfirmation ??= Local.TakeKeyConfirmation();
        if (_keyConfirmation is not null || refreshes != _completedRefreshes)
            _mustReadPlan = true;
        var isDeparting = _departure.IsPending;
        var needsStore = isRegular || (isDeparting && _departure.IsDue) || NeedsEarlyTick();
        var error = needsStore ? await TryAsync(ExchangeAsync, Times.RequestTimeout, stopping) : null;
        if (needsStore)
        {
            // A caller that sees IsCurrent must not get the empty map from before the first read.
            RefreshMap();
            IsCurrent = error is null;
        }

        var isAvailable = IsAvailable;
        _planning.SetEnabled(isAvailable);
        _disabledAt = Service.Definition.Work.Override.IsDisabled ? _disabledAt ?? Clock.GetTimestamp() : null;
        if (isAvailable || IsDisabledEverywhere)
            Commands.SetDisabledEverywhere(Service.Definition.Work, !isAvailable);
        if (_ledger.Plan is { } plan)
        {
            var intactAt = IntactAt;
            var keepsRemovedKeys = IsPlanner || KeepsRemovedKeys;
            Local.Removed = keepsRemovedKeys && Service.Definition.TracksListings ? _ledger.Removed : null;
            if (Local.Apply(plan, IsCurrent ? _roster : null, isAvailable, intactAt) && intactAt != long.MinValue)
                _mustReadPlan = true;
            AppliedVersion = plan.Version;
        }

        var mayConfirm = needsStore && IsCurrent && !AwaitsListing();
        if (mayConfirm && Interlocked.Exchange(ref _keyConfirmation, null) is { } confirmation)
        {
            // The terms that have waited start inline, which must not delay the reports.
            _ = Context.Threads.Start(() => Task.FromResult(confirmation.TrySetResult()));
            _wake.Set();
        }

        if (isDeparting && needsStore)
            _departure.Check(_ledger.Plan, IsCurrent ? _roster : null);
        if (NeedsEarlyTick())
            _wake.Set();
        if (needsStore && !stopping.IsCancellationRequested)
            Publish(error, isRegular);
        Volatile.Write(ref _completedRefreshes, refreshes);
    }

    /// <summary>
    /// Whether new terms wait for the planner, because no node has called the key source since an occurrence. A key may
    /// have ended in that outage. The wait is limited, because the planner's build may not have a cron schedule.
    /// While the key source fails, a job that owes its occurrences keeps waiting, because it loses none.
    /// </summary>
    private bool AwaitsListing()
    {
        var schedule = Service.Definition.TracksListings ? Service.Definition.Work.Schedule : null;
        if (schedule is null || _keyConfirmation is null || _ledger.ListedAt is not { } listedAt)
        {
            _outdatedSince = null;
            return false;
        }

        var unlisted = _ledger.Plan!.NextOccurrence(schedule, listedAt);
        var isOutdated = Service.Work.Clock.GetUtcNow() - unlisted > Times.KeyRefreshPeriod + Times.ReportTimeout;
        _outdatedSince = isOutdated ? _outdatedSince ?? Clock.GetTimestamp() : null;
        var keepsWaiting = schedule.OwesOccurrences && _ledger.Plan.KeyError is not null;
        return _outdatedSince is { } since &&
            (keepsWaiting || Clock.GetElapsedTime(since) < Times.LeaseDuration + KeySource.TimeLimit);
    }

    /// <summary>This calls the application's job, which must not delay the reports if it blocks.</summary>
    private void PollSchedule()
    {
        if (Service.Definition.Work is not JobDefinition job || !_schedulePoll.IsCompleted ||
            Service.Work.Clock.GetTimestamp() < job.PollAt)
            return;
        _schedulePoll = Context.Threads.Start(async () =>
        {
            if (await job.PollAsync())
                Commands.NotifyChanged();
        });
    }

    /// <summary>After a failure, only the regular ticks call the store.</summary>
    private bool NeedsEarlyTick() => IsCurrent && (_mustReadPlan || Describe().Address != _reported?.Address);

    /// <summary>Reports to the store, and reads or writes whatever is due.</summary>
    private async Task ExchangeAsync(CancellationToken limit)
    {
        // Nothing may start until the commands are known, because it may be paused.
        if (!Commands.HasRead)
            await Commands.ReadAsync(limit);
        _commandPoll ??= DetachedTask.Start(() => Commands.PollAsync(_stopping.Token));
        // The main ledger is read concurrently, so that it does not delay the report.
        var refreshing = Service.Gate.RefreshAsync(limit);
        // A node must know the stored count and the leader's work before it offers to take partitions.
        if (_ledger.ReadAt == long.MinValue)
            await Task.WhenAll(refreshing, _ledger.ReadAsync(limit));
        await _rename.RunAsync(limit);
        var reporting = ReportAsync(limit);
        await Task.WhenAll(refreshing, reporting);
        limit.ThrowIfCancellationRequested();
        _roster.Update(await reporting);
        if (_mustReadPlan || IntactAt == long.MinValue ||
            Clock.GetElapsedTime(_ledger.ReadAt) >= Times.PlanReadPeriod ||
            _roster.Responsive.Any(member => member.Report.PlanVersion > _ledger.Plan?.Version))
        {
            _mustReadPlan = false;
            await _ledger.ReadAsync(limit);
        }

        if (IsPlanner)
            Commands.Register(Service.Definition.Work, _stopping.Token);
        await _planning.RunOnceAsync(limit);
    }

    /// <summary>
    /// Returns the members. A fast tick only reads them if there is nothing new to report, because the reports of all
    /// nodes compete for one record in some stores.
    /// </summary>
    private async Task<IReadOnlyList<Member>> ReportAsync(CancellationToken limit)
    {
        var self = Describe();
        if (IsCurrent && self == _reported && Clock.GetElapsedTime(_reportedAt) < Times.Tick - Times.FastTick)
            return await Context.Store.ListAsync(Service.PlanElection, limit);
        (_reported, _reportedAt) = (self, Clock.GetTimestamp());
        return await Context.Store.HeartbeatAsync(self, limit);
    }

    private Member Describe()
    {
        var report = new NodeReport(
            AppliedVersion,
            Service.Definition.Count,
            IsAvailable ? Service.MaxPerNode : 0,
            Times.ReportTimeout,
            Local.GetStates(),
            Context.Node.AddressOrNull());
        var leadership = _planning.Leadership;
        return new Member(
            Service.PlanElection,
            Service.Self,
            leadership is null ? Role.Follower : Role.Leader,
            0,
            report.ToText(),
            leadership?.Token ?? 0);
    }

    private void RefreshMap()
    {
        var (plan, members, commands) = (_ledger.Plan, _roster.Responsive, Commands.For(Service.Definition.Work));
        var removed = _ledger.Removed;
        var inputs = (plan, _roster.Revision, commands with { ReadAt = null }, (object?)removed);
        if (inputs != _mappedFor)
        {
            _mappedFor = inputs;
            _map = new(() => MapBuilder.Build(_records, plan, removed.Keys, members, commands));
        }
    }

    private void Publish(Exception? error, bool isRegular)
    {
        RefreshMap();
        _log.OnRefusal(Refusal);
        if (!isRegular || _isLeaving)
            return;
        _log.OnTick(error is null ? Local.FindError() : Context.Health.Describe(error));
        if (error is null)
            _log.OnWait(Service.IsEnabled ? Service.Gate.Wait?.Reason : null);
        _log.OnFencedOut(Local.IsFencedOut);
        _log.OnLost(Local.TakeLostCount());
        _log.OnOwned(Local.OwnedCount, Local.KeyCount);
        if (IsPlanner && _ledger.Plan is { } plan)
            _log.OnShortage(MapBuilder.FindShortage(plan, _roster.Responsive));
    }

    /// <summary>Returns the exception, or null. The timeout applies even if the store ignores cancellation.</summary>
    private async Task<Exception?> TryAsync(
        Func<CancellationToken, Task> requests, TimeSpan timeout, CancellationToken stopping)
    {
        // Otherwise the store's client would start a trace for every tick.
        using var untraced = Context.Telemetry.StartUntracedWait();
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        using var call = Context.Threads.Isolate(limit.Token);
        var task = requests(call.Token);
        await task.CompletesWithinAsync(timeout, Clock, stopping);
        if (!task.IsCompleted)
            limit.Cancel();
        try
        {
            await new ValueTask(task).WithTimeout(Timeout.InfiniteTimeSpan, Clock, limit.Token);
            return null;
        }
        catch (Exception exception)
        {
            return exception;
        }
    }
}
