using AspireElection.Jobs;
using AspireElection.Stores;
using AspireElection.Timing;

namespace AspireElection.Migrations;

/// <summary>
/// Migrates once per process, under the migration lease, and retries until that has succeeded or the candidate stops.
/// </summary>
#pragma warning disable CA1001 // The token source has no timer, and late callers still read its token.
internal sealed class Migrator
#pragma warning restore CA1001
{
    private static readonly JobRetry Retry = new() { MaxDelay = TimeSpan.FromSeconds(30) };

    private readonly ElectionContext _context;
    private readonly MigrationJob _job;
    private readonly MigrationElection _election;
    private readonly CancellationTokenSource _stopping = new();
    private readonly MigrationContext _shared;
    private readonly MigrationProgress _progress;
    private readonly MigrationWatch _watch;
    private readonly MigrationCheck _check;
    private readonly MigrationRequests _requests = new();
    private readonly TaskCompletionSource _started = new();
    private readonly TaskCompletionSource _nodeStarted = new();
    private readonly Lock _gate = new();
    private volatile string? _mismatch;
    private Task? _loop;

    /// <param name="node">The candidate in the main election.</param>
    /// <param name="work">What all work of the node shares.</param>
    /// <param name="job">The definition of the <see cref="MigrationJob"/>.</param>
    /// <param name="election">Provides the migration lease.</param>
    /// <param name="database">The store, if its database may be missing on a first start.</param>
    public Migrator(
        CandidateCore node, WorkContext work, JobDefinition job, MigrationElection election, IDatabaseStore? database)
    {
        _context = node.Context;
        _job = (MigrationJob)job.Job;
        _election = election;
        var types = new TypeReloader(_context, _job.Clients, _stopping.Token);
        _progress = new MigrationProgress(types, node.Lifetime);
        var reader = new MigrationReader(_context, election.Name, _job, database, _progress);
        _shared = new(node, work with { Clock = _context.Clock }, new WorkSlot(job), _job, reader, _progress, types);
        _watch = new MigrationWatch(_shared);
        _check = new MigrationCheck(_shared);
    }

    /// <summary>Called before the first read of the record.</summary>
    public Action? OnStarting { get; init; }

    public WorkContext Work => _shared.Work;

    public WorkSlot Slot => _shared.Slot;

    public MigrationReader Reader => _shared.Reader;

    public string Version => _job.Version;

    public VersionedSteps VersionedSteps => _job.VersionedSteps;

    public MigrationState State => _progress.State;

    /// <inheritdoc cref="MigrationProgress.Goal"/>
    public MigrationState Goal => _progress.Goal;

    /// <inheritdoc cref="MigrationProgress.Migrated"/>
    public Task Migrated => _progress.Migrated;

    /// <inheritdoc cref="MigrationProgress.Verified"/>
    public Task Verified => _progress.Verified;

    /// <inheritdoc cref="MigrationContext.MayMigrate"/>
    public bool MayMigrate => _shared.MayMigrate;

    /// <summary>Whether a migration attempt of this process has failed since its last success.</summary>
    public bool HasFailed => LastError is not null;

    public string? LastError => LastFailure?.Error;

    public AttemptOutcome.Failed? LastFailure { get; private set; }

    /// <summary>After <see cref="Verified"/>, completes when <see cref="Failure"/> includes any mismatch.</summary>
    public Task MismatchCheck { get; private set; } = Task.CompletedTask;

    /// <summary>Why the migrations are failing, or null. A mismatch with the application holds nothing back.</summary>
    public string? Failure => Verified.IsCompleted ? _mismatch : LastError;

    /// <summary>Starts following the migrations of other nodes, when the candidate starts.</summary>
    public void Watch()
    {
        _nodeStarted.TrySetResult();
        _ = DetachedTask.Start(() => _context.Threads.Start(WatchAsync));
    }

    /// <summary>
    /// Returns <see cref="Migrated"/>, for work that a follower does too. The node keeps campaigning, and migrates only
    /// if no other node of its build does.
    /// </summary>
    public Task RequireAsync()
    {
        _watch.OnNeeded();
        return Migrated;
    }

    /// <summary>Migrates until this process has reached a state. Idempotent.</summary>
    public void Start(MigrationState goal)
    {
        if (goal == MigrationState.Verified)
            _progress.RequireVerification();

        _started.TrySetResult();
        lock (_gate)
        {
            if (!_stopping.IsCancellationRequested)
                _loop ??= DetachedTask.Start(() => _context.Threads.Start(RunAsync));
        }
    }

    /// <summary>Migrates for a waiting caller. The node does not campaign meanwhile.</summary>
    /// <param name="sufficient">The state in which there is no need to wait.</param>
    /// <param name="cancellationToken">Cancels the wait, but not the migrations.</param>
    public async Task WaitAsync(MigrationState sufficient, CancellationToken cancellationToken)
    {
        if (State >= sufficient)
            return;

        using var waiter = _context.Lifetime.AwaitSchema();
        Start(MigrationState.Verified);
        await Verified.WaitAsync(cancellationToken);
    }

    /// <summary>Lets a starting host continue if the database shows that nothing is pending. Never fails.</summary>
    public Task CheckForHostAsync(Task login) => _job.AllowsEarlyStart
        ? DetachedTask.Start(() =>
            _context.Threads.Start(() => _check.ReleaseHostIfUpToDateAsync(login, _stopping.Token)))
        : Task.CompletedTask;

    /// <summary>
    /// Migrates for a host that is starting. <see cref="CheckForHostAsync"/>, an outage or standby can end this wait
    /// early.
    /// </summary>
    public async Task WaitForHostAsync(CancellationToken cancellationToken)
    {
        using var waiter = _context.Lifetime.AwaitSchema();
        if (_progress.HostReleased.IsCompleted)
        {
            // Reading the record now would compete with the rest of the host's start.
            _ = DetachedTask.Start(VerifyWhenNodeStartsAsync);
            return;
        }

        Start(MigrationState.Verified);
        await Task.WhenAny(Verified, _progress.HostReleased).Unwrap().WaitAsync(cancellationToken);
    }

    /// <summary>Runs all migration steps now, or after the current attempt.</summary>
    public void RunAgain()
    {
        _requests.Add();
        Start(MigrationState.Verified);
    }

    /// <summary>Waits until the runs that <see cref="RunAgain"/> has requested have succeeded.</summary>
    public Task WaitForRequestsAsync(CancellationToken cancellationToken) =>
        _requests.Served.WaitAsync(cancellationToken);

    /// <summary>Cancels the current migration attempt and releases the migration lease.</summary>
    public async Task StopAsync()
    {
        await _stopping.CancelAsync();
        Task? loop;
        lock (_gate)
            loop = _loop;
        await Task.WhenAny(loop ?? Task.CompletedTask);
        _progress.Cancel(_stopping.Token);
    }

    private async Task VerifyWhenNodeStartsAsync()
    {
        await _nodeStarted.Task;
        Start(MigrationState.Verified);
    }

    private async Task WatchAsync()
    {
        var mustMigrate = await _watch.RunAsync(_started.Task, _stopping.Token);
        if (mustMigrate)
            Start(MigrationState.Migrated);
    }

    private async Task RunAsync()
    {
        try
        {
            OnStarting?.Invoke();
            while (true)
            {
                var reached = await (MayMigrate ? MigrateAsync(_stopping.Token) : ObserveAsync(_stopping.Token));
                if (reached == MigrationState.Pending)
                    continue;

                LastFailure = null;
                if (reached == MigrationState.Migrated)
                {
                    await _progress.MustVerify.WaitAsync(_stopping.Token);
                    continue;
                }

                if (State != MigrationState.Verified)
                    MismatchCheck = _context.Threads.StartLongRunning(ReportMismatchAsync);

                await _progress.AdvanceAsync(reached);
                _requests.OnRunSucceeded();
                await _requests.Arrived.WaitAsync(_stopping.Token);
            }
        }
        catch (Exception exception) when (exception is not OperationCanceledException)
        {
            // Fail the callers that wait for the migrations, which would otherwise wait forever for a loop that has
            // ended.
            _progress.Fail(exception);
            _requests.Fail(exception);
        }
    }

    /// <summary>Returns the state that was reached, which is pending if this node entered standby.</summary>
    private async Task<MigrationState> MigrateAsync(CancellationToken stopping)
    {
        var log = CreateLog();
        var record = await ReadUnlessDoneAsync(log, stopping);
        if (record is null)
            return MigrationState.Verified;

        if (!_requests.Arrived.IsCompleted && await _check.NeedsNoRunAsync(record, log, stopping))
            return MigrationState.Verified;

        await Reader.AdvanceAsync(record);
        var need = new MigrationNeed(Version, record.IsComplete ? record.LastTerm : long.MaxValue);
        for (var failures = 1; MayMigrate; failures++)
        {
            if (_requests.TryTake())
                need = need with { Request = new() };

            switch (await new MigrationAttempt(_shared, need, log).RunAsync(_election, stopping))
            {
                case AttemptOutcome.Succeeded success:
                    return success.Reached;
                case AttemptOutcome.Withdrawn:
                    return MigrationState.Pending;
                case AttemptOutcome.Failed failure:
                    LastFailure = failure;
                    break;
            }

            if (await WaitForRetryAsync(Retry.GetDelay(failures), need, log, stopping) is { } shared)
                return shared;
        }

        return MigrationState.Pending;
    }

    /// <summary>Returns the record, or null if the store is unavailable and the database is up to date.</summary>
    private async Task<MigrationRecord?> ReadUnlessDoneAsync(WaitLog log, CancellationToken stopping)
    {
        using var abandon = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        // Each advance reloads the database's types. A waiting caller needs only the one that follows the check.
        var isAwaited = _context.Node.State.SchemaWaits > 0;
        var reading = isAwaited ? Reader.PeekAsync(log, abandon.Token) : Reader.ReadAsync(log, abandon.Token);
        var isDone = await _check.IsDoneWithoutStoreAsync(reading, stopping);
        if (!isDone || _requests.Arrived.IsCompleted)
            return await reading;

        await abandon.CancelAsync();
        return null;
    }

    /// <summary>Waits for the delay, a request, standby or another node's success.</summary>
    /// <returns>The state that another node's success provides, or null.</returns>
    private async Task<MigrationState?> WaitForRetryAsync(
        TimeSpan delay, MigrationNeed need, WaitLog log, CancellationToken stopping)
    {
        var retryAt = _context.Clock.After(delay);
        while (MayMigrate && _context.Clock.GetTimestamp() < retryAt)
        {
            if (await _requests.Arrived.CompletesWithinAsync(Retry.InitialDelay, _context.Clock, stopping))
                break;

            stopping.ThrowIfCancellationRequested();
            log.Report($"the last attempt failed and will be retried: {LastError}");
            var record = await Reader.ReadAsync(null, stopping);
            if (need.FindSharedState(record, _progress) is { } shared)
                return shared;
        }

        return null;
    }

    /// <summary>Waits until another node has migrated. The result is pending if this node left standby.</summary>
    private async Task<MigrationState> ObserveAsync(CancellationToken stopping)
    {
        var log = CreateLog();
        var polls = _shared.CreatePollBackoff();
        // A passive node drops its requests, because it runs no steps.
        _requests.TryTake();
        _progress.ReleaseHost();
        while (!MayMigrate)
        {
            var record = await Reader.ReadAsync(log, stopping);
            if (Migrated.IsCompleted && await _check.IsDoneForPassiveNodeAsync(record, stopping))
                return MigrationState.Verified;
            var role = _context.Node.IsObserver ? "an observer and never migrates" : "on standby and does not migrate";
            log.Report(
                $"this node is {role}, so another node of the same build must; {WaitLog.StatusOf(record.Job.State)}");
            await Task.Delay(polls.Next(), _context.Clock, stopping);
        }

        return MigrationState.Pending;
    }

    /// <summary>Comparing a large model takes seconds, for which neither the start nor a shutdown waits.</summary>
    private Task ReportMismatchAsync()
    {
        try
        {
            _mismatch = _job.ReportMismatch();
        }
        catch (ObjectDisposedException)
        {
            // The host was disposed first.
        }

        return Task.CompletedTask;
    }

    private WaitLog CreateLog() => new(_job.Name, _context.Election, _context.Clock, _context.Logger);
}
