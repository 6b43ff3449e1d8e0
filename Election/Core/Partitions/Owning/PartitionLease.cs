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
    private IDisposable? _abstention;
    private Task _closing = Task.CompletedTask;
    private long? _seenFreeAt;
    private (long StartedAt, long YieldsUntil) _handover;
    private volatile bool _isNew = true;

    /// <summary>The latest term that was allowed to run the partition's work.</summary>
    private volatile Leadership? _admitted;

    /// <summary>The latest term that was not allowed to run the work, or whose work has ended.</summary>
    private volatile Leadership? _unused;
    private volatile Func<KeyListing>? _findListing;
    private volatile Exception? _error;
    private volatile ActiveWork? _superseded;

    public PartitionLease(PartitionService service, LocalPartitions local, string key, DateTimeOffset? removedAt)
    {
        _service = service;
        _local = local;
        Key = key;
        RemovedAt = removedAt;
        _openedAt = Clock.GetTimestamp();
        Candidate = service.CreateCandidate(key);
        var context = service.Work with { Election = Candidate.Context, Ledger = Candidate.Context.Store };
        if (context.Tenants is { } tenants && service.Definition.ListKeys is not null)
        {
            var lacksSchema = tenants.Watch(key);
            context.IsHeldBack = name => service.Work.IsHeldBack(name) || lacksSchema();
        }

        Runner = new WorkRunner(context, [service.Definition.Work])
        {
            OnPlanned = _ =>
            {
                _isNew = false;
                local.OnChanged();
            },
            OnServiceChanged = local.OnChanged,
        };
        Slot.RunRecorded += (_, _) =>
        {
            // A planned move has been waiting for this run to end.
            if (Slot.IsYielding)
                local.OnChanged();
        };
        Candidate.Context.OnLeaseChanged = local.OnChanged;
        Candidate.Context.OnCampaignEnded = error => _error = error;
        Candidate.Context.Backup = service.Context.Backup;
        Candidate.Context.Host = service.Context.Host;
        Candidate.Loop.AddWork(RunTermAsync);
        SetIntent(LeaseIntent.Observe);
        Candidate.Lifetime.TryStart();
    }

    public string Key { get; }

    /// <summary>When the key was removed, if this lease only keeps its unfinished runs.</summary>
    public DateTimeOffset? RemovedAt { get; }

    /// <summary>Whether the record of a removed key shows that nothing is left of it.</summary>
    public bool IsSettledRemoval => Slot.FindWorkOf(Candidate.Leadership) is ScheduledJob { IsSettledRemoval: true };

    /// <summary>Whether the key source has paused the key of a partition that this node has admitted.</summary>
    public bool IsKeyPaused => _findListing?.Invoke().IsPaused == true;

    public CandidateCore Candidate { get; }

    public WorkRunner Runner { get; }

    public WorkSlot Slot => Runner.Slots[0];

    /// <summary>The work of the last term, unless another node is known to have taken over since.</summary>
    public ActiveWork? LatestWork
    {
        get
        {
            var work = Slot.Current;
            return work == _superseded ? null : work;
        }
    }

    public LeaseIntent Intent { get; private set; }

    /// <summary>A lease is kept while its work overruns, so that the work never runs twice in this process.</summary>
    public bool IsFinished => IsClosed && !Slot.IsBusy;

    public bool IsHeld => Candidate.IsLeader;

    /// <summary>
    /// Whether a new lease is still being read, created or prepared for its work. One that waits for its turn, fails
    /// or takes longer than a lease duration must not hold up the others.
    /// </summary>
    public bool IsStarting
    {
        get
        {
            var isRecent = _isNew && Clock.GetElapsedTime(_openedAt) < _service.Times.LeaseDuration;
            if (!isRecent)
                return false;

            if (Intent == LeaseIntent.Close || Error is not null)
                return false;

            return IsHeld || !WaitsForItsTurn;
        }
    }

    /// <summary>Whether the term is to end, because it is being handed over or runs no work.</summary>
    public bool IsLeaving => Candidate.Leadership is { } held && (held == _unused || held.StopReason is not null);

    /// <inheritdoc cref="LeaderLoop.IsFencedOut"/>
    public bool IsFencedOut => Candidate.Context.Node.LeaderLoop?.IsFencedOut == true;

    /// <summary>
    /// Whether the election's leader was made to resign after a fence had refused this term. An earlier resignation
    /// does not count, because only a later one says that the other election has been stopped.
    /// </summary>
    public bool NeedsNewTerm => Refusal?.IsBefore(_service.Work.Commands.ResignationSeenAt) == true;

    /// <summary>Whether a handover has just begun. One with a long drain must not hold up the others.</summary>
    public bool IsHandingOver => Intent == LeaseIntent.HandOver && Observer.OtherLeader is null &&
        Clock.GetElapsedTime(_handover.StartedAt) < _service.Times.FastTick;

    /// <summary>Why this node cannot take the partition, or null.</summary>
    public string? Error
    {
        get
        {
            if (IsOverrunning)
            {
                return $"the work of partition '{UntrustedText.Line(Key)}' has not ended, " +
                    "and may be waiting for the network";
            }

            if (Intent == LeaseIntent.Close)
                return null;

            var hasReadLease = Observer.Last is not null;
            if (!hasReadLease)
                return Candidate.Context.Health.Error;

            if (_error is not { } campaignError)
                return null;

            var isStillFailing = Intent == LeaseIntent.Campaign && !IsQueued;
            return isStillFailing ? Candidate.Context.Health.Describe(campaignError) : null;
        }
    }

    /// <summary>What this node reports about the partition to the other nodes.</summary>
    public SlotState State
    {
        get
        {
            if (Candidate.Leadership is { } held)
                return held == _admitted ? WorkState : SlotState.Waiting;

            if (Error is not null)
                return SlotState.Blocked;

            var isCampaigning = _abstention is null && !IsClosed;
            return isCampaigning ? SlotState.Waiting : SlotState.None;
        }
    }

    /// <summary>Whether another node holds the lease, or its last holder has released it.</summary>
    private bool WaitsForItsTurn => Observer.OtherLeader is not null || Observer.Last is { Released: true };

    private bool IsClosed => Intent == LeaseIntent.Close && _closing.IsCompleted;

    private SlotState WorkState
    {
        get
        {
            var isIdle = !Runner.IsPlanned && !Slot.IsBusy;
            if (isIdle || Slot.Current is not { } work)
                return SlotState.Owned;

            // The planner moves a failed partition, which cannot help one that is paused.
            if (!WorkHealth.HasPartitionFailed(work.Outcomes) || _service.IsPaused || IsKeyPaused)
                return work.IsRunning ? SlotState.Running : SlotState.Owned;

            // The planner would move a refused partition, and so begin a new term while the other election may live.
            var failedInEarlierTerm = work is ScheduledJob { Error: null, HasUnknownZone: false };
            return failedInEarlierTerm || Refusal?.HasOccurred == true ? SlotState.FailedEarlier : SlotState.Failed;
        }
    }

    /// <summary>Whether the work of a term that has ended is still running.</summary>
    private bool IsOverrunning => Slot.IsBusy && _admitted?.IsTrusted == false;

    /// <summary>A campaign that only waits has no result, so it counts as accepted once it could have failed.</summary>
    private bool IsQueued => Candidate.Loop.CampaignStartedAt <
        Clock.GetTimestamp() - RequestTimeout.ForLease(_service.Times.LeaseDuration).ToTicksOf(Clock);

    private TermRefusal? Refusal => IsHeld ? Candidate.Context.Node.LeaderLoop?.Refusal : null;

    private TimeProvider Clock => _service.Context.Clock;

    private LeaseObserver Observer => Candidate.Loop.Observer;

    /// <summary>
    /// Starts to campaign once that is safe. A lease that is free without a release may have been lost by the store
    /// while its owner still trusts it, so the plan's ledger must show afterwards that the store has lost nothing.
    /// </summary>
    /// <param name="intactAt">
    /// A time at which the store had lost no lease that can still be trusted, or <see cref="long.MinValue"/> if no such
    /// time is known.
    /// </param>
    /// <returns>True if the campaign waits for a later <paramref name="intactAt"/>.</returns>
    public bool Campaign(long intactAt)
    {
        if (Observer.OtherLeader is not null && !IsHeld)
            _superseded = Slot.Current;
        if (IsOverrunning && Intent == LeaseIntent.Campaign)
            SetIntent(LeaseIntent.Observe);

        var wantsToCampaign = Intent is LeaseIntent.Observe or LeaseIntent.HandOver;
        if (!wantsToCampaign || IsOverrunning)
            return false;

        // The lease has to be read first.
        if (Observer.Last is not { } sighting)
            return false;

        if (Intent == LeaseIntent.HandOver)
        {
            var awaitsSuccessor = Observer.OtherLeader is null && Clock.GetTimestamp() < _handover.YieldsUntil;
            if (awaitsSuccessor)
                return false;
        }
        else if (MayStoreHaveLostLease(sighting.Released, intactAt))
        {
            // After a loss of data, this wait is long, so the lease must not delay the start of others.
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

        var hasChanged = Slot.SetYielding(isReady);
        var isMoveCalledOff = hasChanged && !isReady;
        // The job's scheduler may start runs again.
        if (isMoveCalledOff && IsHeld)
            _service.Work.Commands.WakeSchedulers();
        return isReady && !Slot.IsBusy;
    }

    public void HandOver()
    {
        if (Intent == LeaseIntent.Close)
            return;

        if (Intent != LeaseIntent.HandOver)
            _handover.StartedAt = Clock.GetTimestamp();

        // Each tick of the drain extends the wait, so that it is counted from the release.
        _handover.YieldsUntil = Clock.After(_service.Times.ReportTimeout);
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
            Candidate.Lifetime.Abstain();
            Candidate.Context.Node.LeaderLoop?.Resign(reason);
            await Candidate.Lifetime.StopAsync();
            _local.OnChanged();
        });
    }

    /// <summary>Whether the lease shows no trace of an owner, and the store has not been found intact since.</summary>
    /// <remarks>Records when the lease was first seen free.</remarks>
    private bool MayStoreHaveLostLease(bool wasReleased, long intactAt)
    {
        var hasSeenOwner = Observer.HighestTerm != 0;
        if (hasSeenOwner || wasReleased)
            return false;

        _seenFreeAt ??= Clock.GetTimestamp();
        return intactAt <= _seenFreeAt;
    }

    private void SetIntent(LeaseIntent intent)
    {
        Intent = intent;
        if (intent == LeaseIntent.Campaign)
            Interlocked.Exchange(ref _abstention, null)?.Dispose();
        else
            _abstention ??= Candidate.Lifetime.Abstain();
    }

    private async Task RunTermAsync(Leadership leadership)
    {
        // The previous owner may have released the lease because the key was removed.
        await _local.ConfirmKeysAsync(leadership.Stopping);
        var canStartWork = !Slot.IsBusy && leadership.StopReason is null;
        var partition = canStartWork ? TryAdmit(leadership) : null;
        if (partition is null)
        {
            _unused = leadership;
            _local.OnChanged();
            return;
        }

        try
        {
            Slot.SetYielding(false);
            _findListing = partition.FindListing;
            _admitted = leadership;
            _local.OnChanged();
            var context = _service.Context;
            var key = UntrustedText.Line(Key);
            if (RemovedAt is null)
                PartitionLog.Acquired(context.Logger, context.Election, _service.Name, key, leadership.Token);
            await Runner.RunAsync(partition);
        }
        finally
        {
            // If the work has ended unexpectedly, another node must get the partition.
            _unused = leadership;
            if (RemovedAt is null)
                _local.OnTermEnded(leadership);
            else
                _local.OnChanged();
        }
    }

    private PartitionContext? TryAdmit(Leadership leadership) => RemovedAt is { } removedAt
        ? _local.TryAdmitRemoved(Key, removedAt, leadership)
        : _local.TryAdmit(Key, leadership);
}
