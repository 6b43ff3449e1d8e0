using AspireElection.Jobs;
using AspireElection.Stores;
using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection.Partitions;

/// <summary>What this node intends for one partition's lease.</summary>
internal enum LeaseIntent
{
    /// <summary>The node only observes the lease, until it is safe and its turn to campaign.</summary>
    Observe,

    /// <summary>The node waits in the queue, or holds the lease.</summary>
    Campaign,

    /// <summary>The node releases the lease, and stays out of the queue until the successor has it.</summary>
    HandOver,

    /// <summary>The node releases the lease or leaves the queue, for good.</summary>
    Close,
}

/// <summary>
/// This node's candidate for one partition. Apart from the term's work, it is used under the lock of
/// <see cref="LocalPartitions"/>.
/// </summary>
internal sealed class PartitionLease
{
    private readonly PartitionService _service;
    private readonly LocalPartitions _local;
    private readonly long _openedAt;
    private IDisposable? _suspension;
    private Task _closing = Task.CompletedTask;
    private long? _seenFreeAt;
    private (long StartedAt, long YieldsUntil) _handover;
    private volatile bool _isNew = true;
    private volatile Leadership? _admitted;
    private volatile Leadership? _unused;
    private volatile Exception? _error;
    private volatile ActiveWork? _superseded;

    public PartitionLease(PartitionService service, LocalPartitions local, string key)
    {
        (_service, _local, Key) = (service, local, key);
        _openedAt = Clock.GetTimestamp();
        Candidate = service.CreateCandidate(key);
        var context = service.Work with { Election = Candidate.Context, Ledger = Candidate.Context.Store };
        Runner = new WorkRunner(context, [service.Definition.Work])
        {
            OnPlanned = _ =>
            {
                _isNew = false;
                local.OnChanged();
            },
            OnServiceChanged = local.OnChanged,
        };
        Slot.RunRecorded += (_, _) => (Slot.IsYielding ? local.OnChanged : null)?.Invoke();
        Candidate.Context.OnLeaseChanged = local.OnChanged;
        Candidate.Context.OnCampaignEnded = error => _error = error;
        Candidate.Context.Backup = service.Context.Backup;
        Candidate.AddWork(RunTermAsync);
        SetIntent(LeaseIntent.Observe);
        Candidate.Lifetime.TryStart();
    }

    public string Key { get; }

    public Candidate Candidate { get; }

    public WorkRunner Runner { get; }

    public WorkSlot Slot => Runner.Slots[0];

    /// <summary>The work of the last term, unless another node is known to have taken over since.</summary>
    public ActiveWork? LatestWork => Slot.Current is var work && work != _superseded ? work : null;

    public LeaseIntent Intent { get; private set; }

    /// <summary>A lease is kept while its work overruns, so that the work never runs twice in this process.</summary>
    public bool IsFinished => IsClosed && !Slot.IsBusy;

    public bool IsHeld => Candidate.IsLeader;

    /// <summary>
    /// Whether a new lease is still being read, created or prepared for its work. One that waits for its turn, fails
    /// or takes longer than a lease duration must not hold up the others.
    /// </summary>
    public bool IsStarting =>
        _isNew && Clock.GetElapsedTime(_openedAt) < _service.Times.LeaseDuration && Intent != LeaseIntent.Close &&
        Error is null && (IsHeld || Observer is { OtherLeader: null, Last: not { Released: true } });

    /// <summary>Whether the term is to end, because it is being handed over or runs no work.</summary>
    public bool IsLeaving => Candidate.Leadership is { } held && (held == _unused || held.StopReason is not null);

    /// <summary>Whether a handover has just begun. One with a long drain must not hold up the others.</summary>
    public bool IsHandingOver => Intent == LeaseIntent.HandOver && Observer.OtherLeader is null &&
        Clock.GetElapsedTime(_handover.StartedAt) < _service.Times.FastTick;

    /// <summary>Why this node cannot take the partition, or null.</summary>
    public string? Error =>
        IsOverrunning ? $"the work of partition '{UntrustedText.Line(Key)}' ignores its cancellation token"
        : Intent == LeaseIntent.Close ? null
        : Observer.Last is null ? Candidate.StoreError
        : _error is { } error && Intent == LeaseIntent.Campaign && !IsQueued ? Candidate.Context.Health.Describe(error)
        : null;

    public SlotState State =>
        Candidate.Leadership is { } held ? (held == _admitted ? WorkState : SlotState.Waiting)
        : Error is not null ? SlotState.Blocked
        : _suspension is not null || IsClosed ? SlotState.None
        : SlotState.Waiting;

    private bool IsClosed => Intent == LeaseIntent.Close && _closing.IsCompleted;

    private SlotState WorkState
    {
        get
        {
            var isIdle = !Runner.IsPlanned && !Slot.IsBusy;
            if (isIdle || Slot.Current is not { } work || (!work.IsRunning && _service.IsPaused))
                return SlotState.Owned;

            if (!WorkHealth.HasPartitionFailed(work.Outcomes))
                return work.IsRunning ? SlotState.Running : SlotState.Owned;

            return work is ScheduledJob { Error: null } ? SlotState.FailedEarlier : SlotState.Failed;
        }
    }

    /// <summary>Whether the work of a term that has ended is still running.</summary>
    private bool IsOverrunning => Slot.IsBusy && _admitted?.IsTrusted == false;

    /// <summary>A campaign that only waits has no result, so it counts as accepted once it could have failed.</summary>
    private bool IsQueued => Candidate.Loop.CampaignStartedAt <
        Clock.GetTimestamp() - RequestTimeout.ForLease(_service.Times.LeaseDuration).ToTicksOf(Clock);

    private TimeProvider Clock => _service.Context.Clock;

    private LeaseObserver Observer => Candidate.Loop.Observer;

    /// <summary>
    /// Starts to campaign once that is safe. A lease that is free without a release may have been lost by the store
    /// while its owner still trusts it, so the plan's ledger must show afterwards that the store has lost nothing.
    /// </summary>
    /// <param name="intactAt">A time at which the store had lost no lease that can still be trusted.</param>
    /// <returns>True if the campaign waits for a later <paramref name="intactAt"/>.</returns>
    public bool Campaign(long intactAt)
    {
        if (Observer.OtherLeader is not null && !IsHeld)
            _superseded = Slot.Current;
        if (IsOverrunning && Intent == LeaseIntent.Campaign)
            SetIntent(LeaseIntent.Observe);
        if (Intent is LeaseIntent.Campaign or LeaseIntent.Close || IsOverrunning || Observer.Last is not { } sighting)
            return false;
        if (Intent == LeaseIntent.HandOver)
        {
            if (Observer.OtherLeader is null && Clock.GetTimestamp() < _handover.YieldsUntil)
                return false;
        }
        else if (Observer.HighestTerm == 0 && !sighting.Released && intactAt <= (_seenFreeAt ??= Clock.GetTimestamp()))
        {
            // After a loss of data, this wait is long.
            if (intactAt == long.MinValue)
                _isNew = false;
            return true;
        }

        SetIntent(LeaseIntent.Campaign);
        return false;
    }

    /// <summary>
    /// Keeps further runs of a job from starting while a planned move is ready, and returns whether it can take place.
    /// A service that keeps crashing stays, because the next owner of a released lease does not count its crashes.
    /// </summary>
    public bool PrepareMove(bool isReady)
    {
        if (Slot.Definition is ServiceDefinition)
            return isReady && Runner.IsPlanned && !Slot.Current!.IsSuspect;
        if (Slot.SetYielding(isReady) && !isReady && IsHeld)
            _service.Work.Commands.NotifyChanged();
        return isReady && !Slot.IsBusy;
    }

    public void HandOver()
    {
        if (Intent == LeaseIntent.Close)
            return;
        // Each tick of the drain extends the wait, so that it is counted from the release.
        _handover = (
            Intent == LeaseIntent.HandOver ? _handover.StartedAt : Clock.GetTimestamp(),
            Clock.After(_service.Times.ReportTimeout));
        SetIntent(LeaseIntent.HandOver);
        Candidate.Context.Node.LeaderLoop?.Resign(LossReason.Resigned);
    }

    /// <summary>Completes when the lease is released and the queue is left. Idempotent.</summary>
    /// <param name="reason">The reason that a current term ends with.</param>
    public Task CloseAsync(LossReason reason)
    {
        if (Intent == LeaseIntent.Close)
            return _closing;
        Intent = LeaseIntent.Close;
        return _closing = DetachedTask.Start(async () =>
        {
            Candidate.Loop.PrepareToStop();
            Candidate.Context.Node.LeaderLoop?.Resign(reason);
            await Candidate.StopAsync();
            _local.OnChanged();
        });
    }

    private void SetIntent(LeaseIntent intent)
    {
        Intent = intent;
        if (intent == LeaseIntent.Campaign)
            Interlocked.Exchange(ref _suspension, null)?.Dispose();
        else
            _suspension ??= Candidate.Loop.SuspendCampaign();
    }

    private async Task RunTermAsync(Leadership leadership)
    {
        // The previous owner may have released the lease because the key was removed.
        await _local.ConfirmKeysAsync(leadership.Stopping);
        if (Slot.IsBusy || leadership.StopReason is not null || _local.TryAdmit(Key, leadership) is not { } partition)
        {
            _unused = leadership;
            _local.OnChanged();
            return;
        }

        try
        {
            Slot.SetYielding(false);
            _admitted = leadership;
            _local.OnChanged();
            var (context, key) = (_service.Context, UntrustedText.Line(Key));
            PartitionLog.Acquired(context.Logger, context.Election, _service.Name, key, leadership.Token);
            await Runner.RunAsync(partition);
        }
        finally
        {
            // If the work has ended unexpectedly, another node must get the partition.
            _unused = leadership;
            _local.OnTermEnded(leadership);
        }
    }
}
