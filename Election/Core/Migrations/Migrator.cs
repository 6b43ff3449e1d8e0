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

    private readonly Candidate _node;
    private readonly ElectionContext _context;
    private readonly MigrationJob _job;
    private readonly MigrationElection _election;
    private readonly CancellationTokenSource _stopping = new();
    private readonly TypeReloader _types;
    private readonly MigrationProgress _progress;
    private readonly MigrationWatch _watch;
    private readonly TaskCompletionSource _mustVerify = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _gate = new();
    private TaskCompletionSource _runAgain = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource? _requestsServed;
    private volatile string? _mismatch;
    private Task? _loop;
    private IDisposable? _suspension;
    private int _waiters;

    /// <param name="node">The candidate in the main election.</param>
    /// <param name="work">What all work of the node shares.</param>
    /// <param name="job">The definition of the <see cref="MigrationJob"/>.</param>
    /// <param name="election">Provides the migration lease.</param>
    /// <param name="database">The store, if its database may be missing on a first start.</param>
    public Migrator(
        Candidate node, WorkContext work, JobDefinition job, MigrationElection election, IDatabaseStore? database)
    {
        (_node, _context, _job, _election) = (node, node.Context, (MigrationJob)job.Job, election);
        (Work, Slot) = (work with { Clock = _context.Clock }, new WorkSlot(job));
        _types = new TypeReloader(_context, _job.Clients, _stopping.Token);
        _progress = new MigrationProgress(_types);
        _watch = new MigrationWatch(node, this, _types);
        Reader = new MigrationReader(_context, election.Name, _job.Version, database, _progress);
        Migrated.ContinueWith(_ => CountWaiters(0), TaskScheduler.Default);
    }

    public WorkContext Work { get; }

    public WorkSlot Slot { get; }

    public MigrationReader Reader { get; }

    public string Version => _job.Version;

    public MigrationState State => _progress.State;

    /// <summary>The state that this process needs. A leader and a waiting caller check the database.</summary>
    public MigrationState Goal => _mustVerify.Task.IsCompleted ? MigrationState.Verified : MigrationState.Migrated;

    /// <inheritdoc cref="MigrationProgress.Migrated"/>
    public Task Migrated => _progress.Migrated;

    /// <inheritdoc cref="MigrationProgress.Verified"/>
    public Task Verified => _progress.Verified;

    public bool HasStarted => Volatile.Read(ref _loop) is not null;

    /// <summary>False on an observer, and while this node is on standby.</summary>
    public bool MayMigrate => !_context.Node.IsPassive;

    /// <summary>Whether a migration attempt of this process has failed since its last success.</summary>
    public bool HasFailed => LastError is not null;

    public string? LastError { get; private set; }

    /// <summary>After <see cref="Verified"/>, completes when <see cref="Failure"/> includes any mismatch.</summary>
    public Task MismatchCheck { get; private set; } = Task.CompletedTask;

    /// <summary>Why the migrations are failing, or null. A mismatch with the application holds nothing back.</summary>
    public string? Failure => Verified.IsCompleted ? _mismatch : LastError;

    /// <summary>Starts following the migrations of other nodes.</summary>
    public void Watch() => _ = DetachedTask.Start(() => _context.Threads.Start(() => _watch.RunAsync(_stopping.Token)));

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
            _mustVerify.TrySetResult();

        lock (_gate)
        {
            if (!_stopping.IsCancellationRequested)
                _loop ??= DetachedTask.Start(() => _context.Threads.Start(RunAsync));
        }
    }

    /// <summary>
    /// Migrates for a waiting caller. The node does not campaign during the wait, because it could not work as the
    /// leader. After a canceled wait, it campaigns again only once its version has succeeded.
    /// </summary>
    /// <param name="sufficient">The state in which there is no need to wait.</param>
    /// <param name="cancellationToken">Cancels the wait, but not the migrations.</param>
    public async Task WaitAsync(MigrationState sufficient, CancellationToken cancellationToken)
    {
        if (State >= sufficient)
            return;
        CountWaiters(1);
        try
        {
            Start(MigrationState.Verified);
            await Verified.WaitAsync(cancellationToken);
        }
        finally
        {
            CountWaiters(-1);
        }
    }

    /// <summary>Runs all migration steps now, or after the current attempt.</summary>
    public void RunAgain()
    {
        lock (_gate)
        {
            _requestsServed ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
            Volatile.Read(ref _runAgain).TrySetResult();
        }

        Start(MigrationState.Verified);
    }

    /// <summary>Waits until the runs that <see cref="RunAgain"/> has requested have succeeded.</summary>
    public Task WaitForRequestsAsync(CancellationToken cancellationToken)
    {
        lock (_gate)
            return _requestsServed?.Task.WaitAsync(cancellationToken) ?? Task.CompletedTask;
    }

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

    /// <summary>
    /// Creates the polling backoff used while another node migrates. It starts short, because most runs have nothing to
    /// do.
    /// </summary>
    public Backoff CreatePollBackoff() =>
        new(TimeSpan.FromMilliseconds(25), TimeSpan.FromMilliseconds(500), _context.Random);

    /// <summary>Creates the job that runs the steps and records the run, under the migration lease.</summary>
    public ScheduledJob CreateJob(Leadership leadership, MigrationRecord record, bool repeatsAll)
    {
        _job.NextRun = new(record, repeatsAll, _types);
        var term = new TermContext(Work, leadership);
        var journal = new JobJournal(Slot.Definition, term, record.Job);
        return new ScheduledJob(Slot, term, journal, position: 0, existed: null);
    }

    private void CountWaiters(int change)
    {
        lock (_gate)
        {
            _waiters += change;
            if (_waiters > 0)
            {
                _suspension ??= _node.Loop.SuspendCampaign();
            }
            else if (Migrated.IsCompleted)
            {
                _suspension?.Dispose();
                _suspension = null;
            }
        }
    }

    private async Task RunAsync()
    {
        try
        {
            while (true)
            {
                var reached = await (MayMigrate ? MigrateAsync(_stopping.Token) : ObserveAsync(_stopping.Token));
                if (reached == MigrationState.Pending)
                    continue;

                LastError = null;
                if (reached == MigrationState.Migrated)
                {
                    await _mustVerify.Task.WaitAsync(_stopping.Token);
                    continue;
                }

                if (State != MigrationState.Verified)
                    MismatchCheck = _context.Threads.StartLongRunning(ReportMismatchAsync);

                await _progress.AdvanceAsync(reached);
                CompleteRequests();
                await _runAgain.Task.WaitAsync(_stopping.Token);
            }
        }
        catch (Exception exception) when (exception is not OperationCanceledException)
        {
            // Fail the callers that wait for the migrations, which would otherwise wait forever for a loop that has
            // ended.
            _progress.Fail(exception);
            lock (_gate)
                (_requestsServed ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).SetException(exception);
        }
    }

    /// <summary>Returns the state that was reached, which is pending if this node entered standby.</summary>
    private async Task<MigrationState> MigrateAsync(CancellationToken stopping)
    {
        var log = CreateLog();
        var record = await Reader.ReadAsync(log, stopping);
        if (!_runAgain.Task.IsCompleted && await NeedsNoRunAsync(record, log, stopping))
            return MigrationState.Verified;
        // A migration run that started before this point proves nothing, because the database may have been replaced
        // since.
        var baseline = record.IsComplete ? record.LastTerm : long.MaxValue;
        var repeatsAll = false;
        var reached = MigrationState.Verified;
        for (var failures = 1; MayMigrate; failures++)
        {
            repeatsAll |= TakeRunAgain();
            if (await new MigrationAttempt(this, IsShared, repeatsAll, log).RunAsync(_election, stopping)
                is not { } error)
                return reached;
            if (error == MigrationAttempt.Withdrawn)
                break;
            LastError = error;
            var retryAt = _context.Clock.After(Retry.GetDelay(failures));
            while (MayMigrate && _context.Clock.GetTimestamp() < retryAt &&
                !await _runAgain.Task.CompletesWithinAsync(Retry.InitialDelay, _context.Clock, stopping))
            {
                stopping.ThrowIfCancellationRequested();
                log.Report($"the last attempt failed and will be retried: {error}");
                if (IsShared(await Reader.ReadAsync(null, stopping)))
                    return reached;
            }
        }

        return MigrationState.Pending;

        bool IsShared(MigrationRecord latest)
        {
            if (repeatsAll)
                return false;

            if (latest.HasSucceededSince(baseline, Version))
                return true;

            // A follower that only needs the schema is also served by a run that was already in progress.
            if (Goal == MigrationState.Migrated && State == MigrationState.Migrated)
                reached = MigrationState.Migrated;

            return reached == MigrationState.Migrated;
        }
    }

    /// <summary>
    /// Returns true if no migration is pending, so that the node neither acquires the migration lease nor waits for
    /// another build's migration. After a failed or interrupted run it returns false, so that a rollback clears that
    /// state.
    /// </summary>
    private async Task<bool> NeedsNoRunAsync(MigrationRecord record, WaitLog log, CancellationToken stopping)
    {
        if (!Migrated.IsCompleted || record.Job.State?.Status is not (LeaderJobStatus.Done or LeaderJobStatus.Running))
            return false;
        var check = _job.IsUpToDateAsync(record, stopping);
        while (!await check.CompletesWithinAsync(Retry.InitialDelay, _context.Clock, stopping) &&
            !stopping.IsCancellationRequested)
            log.Report("the database has not responded yet");
        return await check.WaitAsync(stopping) == true;
    }

    /// <summary>Waits until another node has migrated. The result is pending if this node left standby.</summary>
    private async Task<MigrationState> ObserveAsync(CancellationToken stopping)
    {
        var (log, polls) = (CreateLog(), CreatePollBackoff());
        TakeRunAgain();
        while (!MayMigrate)
        {
            var record = await Reader.ReadAsync(log, stopping);
            if (Migrated.IsCompleted && await _job.IsUpToDateAsync(record, stopping) != false)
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

    private void CompleteRequests()
    {
        lock (_gate)
        {
            // A request that has arrived during the run needs another.
            if (_runAgain.Task.IsCompleted)
                return;

            _requestsServed?.SetResult();
            _requestsServed = null;
        }
    }

    /// <summary>Returns whether a run of all steps was requested, and clears the request.</summary>
    private bool TakeRunAgain()
    {
        if (!_runAgain.Task.IsCompleted)
            return false;
        Volatile.Write(ref _runAgain, new(TaskCreationOptions.RunContinuationsAsynchronously));
        return true;
    }

    private WaitLog CreateLog() => new(_job.Name, _context.Election, _context.Clock, _context.Logger);
}
