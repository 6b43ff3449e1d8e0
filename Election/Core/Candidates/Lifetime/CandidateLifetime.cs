using System.Diagnostics.CodeAnalysis;
using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection;

/// <summary>Starts the loops of a candidate once, and stops them once, in the order that safety requires.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The token source has no timer and no wait handle to free.")]
internal sealed class CandidateLifetime(
    ElectionContext context,
    CandidateLoop loop,
    ElectionEventPublisher events,
    ICandidateWorkload workload,
    ElectionOptions options)
{
    /// <summary>A successor is elected within this many retry periods.</summary>
    private const int SuccessionPeriods = 2;

    // This cancellation source is also the lock for starting and stopping the candidate.
    private readonly CancellationTokenSource _stopping = new();
    // Only a candidate that starts ahead of its host needs this, and a process can have thousands of others.
    private OverdueStart? _overdueStart;

    // The options are kept only until the candidate starts, because callbacks and leader work may be added to them
    // until then.
    private ElectionOptions? _options = options;
    private Task _observing = Task.CompletedTask;
    private Task _heartbeats = Task.CompletedTask;
    private Task _campaigning = Task.CompletedTask;
    private Task _monitoring = Task.CompletedTask;
    private Task? _stopped;
    private IDisposable? _suspension;
    private volatile bool _isRestricted;

    /// <summary>Canceled when the candidate stops, after its last term has ended.</summary>
    public CancellationToken Stopping => _stopping.Token;

    /// <summary>Whether the candidate has started, and its host has not.</summary>
    public bool IsAheadOfHost => _isRestricted;

    private bool MayStart => !loop.IsStarted && _stopped is null;

    private OverdueStart OverdueStart =>
        LazyInitializer.EnsureInitialized(ref _overdueStart, () => new OverdueStart(context, loop, workload));

    public Task StartAsync(CancellationToken cancellationToken)
    {
        if (cancellationToken.IsCancellationRequested)
            return Task.FromCanceled(cancellationToken);
        if (TryStart())
            return Task.CompletedTask;

        throw new InvalidOperationException(
            $"The candidate {context.Node.Id} of election '{context.Election}' was already started or stopped. " +
            "Create a new candidate.");
    }

    /// <summary>
    /// Starts the candidate and allows all leader work to run. Returns false if it was already started or stopped.
    /// </summary>
    public bool TryStart()
    {
        // Preparation runs the application's constructors, so it must not hold the lock.
        workload.Prepare();
        lock (_stopping)
        {
            workload.AdmitAll();
            _isRestricted = false;
            loop.SetCampaignsLast(false);
            _overdueStart?.OnHostStarted();
            EndSuspension();
            if (!MayStart)
                return false;

            Start();
            return true;
        }
    }

    /// <summary>Starts a candidate that runs only part of its work, unless it was started or stopped.</summary>
    /// <param name="restrict">Runs just before the start, and only if this call starts the candidate.</param>
    /// <param name="campaignsLast">Whether other nodes take precedence until <see cref="TryStart"/> is called.</param>
    public void TryStartRestricted(Action restrict, bool campaignsLast)
    {
        lock (_stopping)
        {
            _isRestricted |= MayStart;
            if (_isRestricted && campaignsLast)
                loop.SetCampaignsLast(true);

            EndSuspension();
            if (MayStart)
                StartAheadOfHost(restrict);
        }
    }

    /// <summary>
    /// Starts a candidate that does not campaign until it is started in another way, unless it was started or stopped.
    /// </summary>
    /// <param name="restrict">Runs just before the start, and only if this call starts the candidate.</param>
    public void TryStartSuspended(Action restrict)
    {
        lock (_stopping)
        {
            if (!MayStart)
                return;

            _isRestricted = true;
            _suspension = loop.SuspendCampaign();
            StartAheadOfHost(restrict);
        }
    }

    /// <inheritdoc cref="OverdueStart.BeginWait"/>
    public IDisposable BeginEarlyWait() => OverdueStart.BeginWait(Stopping);

    /// <summary>
    /// Starts the candidate if needed, and waits until it leads. A handover does not wait for the caller.
    /// </summary>
    public async Task<Leadership> UntilLeadingAsync(CancellationToken cancellationToken)
    {
        var (node, election) = (context.Node, context.Election);
        if (node.IsObserver)
        {
            throw new InvalidOperationException(
                $"{node.Id.NodeId} is an observer of election '{election}' and never leads; start it with StartAsync.");
        }

        using var changes = events.Subscribe();
        TryStart();
        if (node.Leadership is { } held)
            return held;
        await foreach (var change in changes.ReadAsync(cancellationToken))
        {
            if (change is ElectionChange.BecameLeader { Leadership: { IsTrusted: true } won })
                return won;
        }

        throw new OperationCanceledException($"The candidate {node.Id} of election '{election}' was stopped.");
    }

    /// <summary>
    /// Resigns, and does not campaign until the duration has passed, the token is canceled or no other node leads.
    /// </summary>
    public async Task YieldLeadershipAsync(string reason, TimeSpan duration, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(duration, context.Clock);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token, Stopping);
        using var suspension = loop.SuspendCampaign();
        var resignation = loop.ResignAsync(LossReason.Resigned);
        ElectionLog.Yielding(context.Logger, context.Labels.Own, context.Election, reason);
        await resignation;
        var leaderlessPeriods = 0;
        while (leaderlessPeriods < SuccessionPeriods && !end.IsCancellationRequested)
        {
            await context.Clock.PauseAsync(context.Times.RetryPeriod, end.Token);
            var hasLeader = context.Node.Leadership is not null || loop.Observer.OtherLeader is not null;
            leaderlessPeriods = hasLeader ? 0 : leaderlessPeriods + 1;
        }
    }

    public Task StopAsync()
    {
        var stopped = BeginStop();
        // The stop waits for the node's work, so that work cannot wait for the stop.
        return RunningCode.Caller?.Context.Host == context.Host ? Task.CompletedTask : stopped;
    }

    private Task BeginStop()
    {
        // All callers share one stop operation. Otherwise a second caller could dispose the store while the first is
        // still releasing the lease.
        var stopped = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_stopping)
        {
            if (_stopped is { } inProgress)
                return inProgress;
            _stopped = stopped.Task;
            _overdueStart?.OnStopping();
        }

        return StopOnceAsync(stopped);
    }

    private void EndSuspension()
    {
        _suspension?.Dispose();
        _suspension = null;
    }

    private void StartAheadOfHost(Action restrict)
    {
        restrict();
        OverdueStart.OnStartedAheadOfHost();
        Start();
    }

    private void Start()
    {
        loop.IsStarted = true;
        context.Telemetry.Register();
        var work = _options!.WorkIfAny?.Select(each => context.Code.Track(workload.Gate(each))).ToArray() ?? [];
        if (_options.CallbacksIfAny is { } callbacks)
            events.StartCallbacks(callbacks, () => loop.IsContending);
        _options = null;
        _observing = DetachedTask.Start(() => loop.Observer.RunAsync(Stopping));
        if (context.Node.SendsHeartbeats)
            _heartbeats = DetachedTask.Start(loop.Heartbeat.RunAsync);
        if (!context.Node.IsObserver)
            _campaigning = DetachedTask.Start(() => loop.RunAsync(work));
        _monitoring = events.MonitorLocalLeaderAsync(Stopping);
        workload.OnStarted();
    }

    private async Task StopOnceAsync(TaskCompletionSource stopped)
    {
        using var detached = CallerContext.Leave();
        try
        {
            loop.PrepareToStop();
            var workloadStopped = workload.StopAsync();
            await loop.StopAsync();
            // A store's callbacks may block, and the caller may have other candidates to stop.
            var heartbeatStopped = loop.Heartbeat.StopAsync();
            await context.Threads.CancelAsync(_stopping);
            loop.Observer.Stop();
            await heartbeatStopped;
            loop.Failover.StopWatchingProcess();
            if (loop.IsStarted)
            {
                await WaitForLoopsAsync();
                if (context.Node.SendsHeartbeats)
                    await loop.Heartbeat.LeaveAsync();
            }

            await workloadStopped;
            await events.CompleteAsync();
            context.Telemetry.Unregister();
        }
        finally
        {
            stopped.SetResult();
        }
    }

    /// <summary>
    /// Waits for the candidate's loops for at most one lease duration, so that a store that ignores cancellation cannot
    /// block shutdown.
    /// </summary>
    private async Task WaitForLoopsAsync()
    {
        var limit = context.Times.LeaseDuration;
        try
        {
            await Task.WhenAll(_observing, _heartbeats, _campaigning, _monitoring).WaitAsync(limit, context.Clock);
        }
        catch (TimeoutException exception)
        {
            ElectionLog.StoreHangs(context.Logger, context.Store.Kind, context.Election, limit.TotalSeconds, exception);
        }
    }
}
