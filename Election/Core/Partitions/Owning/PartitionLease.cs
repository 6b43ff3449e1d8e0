using AspireElection.Jobs;
using AspireElection.Stores;
using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection.Partitions;

/// <summary>
/// This node's candidate for one partition. Apart from the term's work, it is used under the lock of
/// <see cref="LocalPartitions"/>.
/// </summary>
internal sealed class PartitionLease
{
    private readonly PartitionService _service;
    private readonly LocalPartitions _local;
    private IDisposable? _suspension;
    private long? _seenFreeAt;
    private long? _yieldsUntil;
    private long _handoverStartedAt;
    private volatile Leadership? _admitted;
    private volatile Leadership? _unused;
    private volatile Exception? _error;

    public PartitionLease(PartitionService service, LocalPartitions local, string key)
    {
        (_service, _local, Key) = (service, local, key);
        Candidate = service.CreateCandidate(key);
        var context = service.Work with { Election = Candidate.Context, Ledger = Candidate.Context.Store };
        Runner = new WorkRunner(context, [service.Definition.Work]) { OnServiceChanged = local.OnChanged };
        Candidate.Context.OnLeaseChanged = local.OnChanged;
        Candidate.Context.OnCampaignEnded = error => _error = error;
        Candidate.AddWork(RunTermAsync);
        _suspension = Candidate.Loop.SuspendCampaign();
        Candidate.Lifetime.TryStart();
    }

    public string Key { get; }

    public Candidate Candidate { get; }

    public WorkRunner Runner { get; }

    public Worker Worker => Runner.Workers[0];

    /// <summary>
    /// Whether the work may be interrupted merely to even out the counts. A run without retries would not be repeated,
    /// and the next owner of a released lease does not count the crashes of a service.
    /// </summary>
    public bool CanMove => Worker.Definition is ServiceDefinition
        ? Runner.IsPlanned && !Worker.IsSuspect
        : !Worker.IsBusy || Worker.Definition.Retry.MaxRetries != 0;

    /// <summary>Completes when the lease is released and the queue is left. Null until it is closed.</summary>
    public Task? Closing { get; private set; }

    /// <summary>A lease is kept while its work overruns, so that the work never runs twice in this process.</summary>
    public bool IsFinished => Closing is { IsCompleted: true } && !Worker.IsBusy;

    public bool IsHeld => Candidate.IsLeader;

    /// <summary>Whether a handover has just begun. One with a long drain must not hold up the others.</summary>
    public bool IsHandingOver => _yieldsUntil is not null && Closing is null && Observer.OtherLeader is null &&
        Clock.GetElapsedTime(_handoverStartedAt) < _service.Times.FastTick;

    /// <summary>Why this node cannot take the partition, or null.</summary>
    public string? Error =>
        IsOverrunning ? $"the work of partition '{UntrustedText.Line(Key)}' ignores its cancellation token"
        : Closing is not null ? null
        : Observer.Last is null ? Candidate.StoreError
        : _error is { } error && _suspension is null && !IsQueued ? Candidate.Context.Health.Describe(error)
        : null;

    public SlotState State =>
        Candidate.Leadership is { } held ? (held == _admitted ? WorkState : SlotState.Waiting)
        : Error is not null ? SlotState.Blocked
        : _suspension is not null || Closing is { IsCompleted: true } ? SlotState.None
        : SlotState.Waiting;

    private SlotState WorkState =>
        !Runner.IsPlanned && !Worker.IsBusy ? SlotState.Owned
        : (Worker.Definition is ServiceDefinition ? Worker.HasStarted : Worker.IsBusy) ? SlotState.Running
        : Worker.Error is not null ? SlotState.Failed
        : SlotState.Owned;

    /// <summary>Whether the work of a term that has ended is still running.</summary>
    private bool IsOverrunning => Worker.IsBusy && _admitted?.IsTrusted == false;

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
        if (IsOverrunning)
            _suspension ??= Candidate.Loop.SuspendCampaign();
        if (_suspension is null || IsOverrunning || Observer.Last is not { } sighting)
            return false;
        if (_yieldsUntil is { } until)
        {
            if (Observer.OtherLeader is null && Clock.GetTimestamp() < until)
                return false;
        }
        else if (Observer.HighestTerm == 0 && !sighting.Released && intactAt <= (_seenFreeAt ??= Clock.GetTimestamp()))
        {
            return true;
        }

        _suspension.Dispose();
        (_suspension, _yieldsUntil) = (null, null);
        return false;
    }

    /// <summary>Drains and releases the lease, and stays out of the queue until the successor has it.</summary>
    public void HandOver()
    {
        _suspension ??= Candidate.Loop.SuspendCampaign();
        if (_yieldsUntil is null)
            _handoverStartedAt = Clock.GetTimestamp();
        // Each tick of the drain extends the wait, so that it is counted from the release.
        _yieldsUntil = Clock.After(_service.Times.ReportTimeout);
        Candidate.Context.Node.LeaderLoop?.Resign(LossReason.Resigned);
    }

    /// <summary>Whether the term is to end, because it is being handed over or runs no work.</summary>
    public bool IsLeaving => Candidate.Leadership is { } held && (held == _unused || held.StopReason is not null);

    /// <summary>Drains and releases the lease, or leaves the queue. Idempotent.</summary>
    /// <param name="reason">The reason that a current term ends with.</param>
    public Task CloseAsync(LossReason reason) => Closing ??= DetachedTask.Start(async () =>
    {
        Candidate.Loop.PrepareToStop();
        Candidate.Context.Node.LeaderLoop?.Resign(reason);
        await Candidate.StopAsync();
        _local.OnChanged();
    });

    private async Task RunTermAsync(Leadership leadership)
    {
        if (Worker.IsBusy || _local.TryAdmit(Key, leadership) is not { } partition)
        {
            _unused = leadership;
            _local.OnChanged();
            return;
        }

        try
        {
            _admitted = leadership;
            _local.OnChanged();
            var (context, key) = (_service.Context, UntrustedText.Line(Key));
            PartitionLog.Acquired(context.Logger, context.Election, _service.Name, key, leadership.Token);
            await Runner.RunAsync(partition);
        }
        finally
        {
            // If the worker has ended unexpectedly, another node must get the partition.
            _unused = leadership;
            _local.OnTermEnded(leadership);
        }
    }
}
