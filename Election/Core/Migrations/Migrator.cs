using System.Diagnostics.CodeAnalysis;
using AspireElection.Jobs;
using AspireElection.Stores;
using AspireElection.Timing;

namespace AspireElection.Migrations;

/// <summary>The migrations of one process: the waits for them, and their progress.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The token source has no timer, and late callers read its token.")]
internal sealed partial class Migrator
{
    private readonly CandidateCore _node;
    private readonly MigrationJob _job;
    private readonly MigrationLease _lease;
    private readonly StoreProbe _store;
    private readonly DatabaseProbe _database;
    private readonly TypeReloader _types;
    private readonly WakeSignal _wake;
    private readonly CancellationTokenSource _stopping = new();
    private readonly TaskCompletionSource _hostMayStart = CreateSignal();
    private readonly TaskCompletionSource _migrated = CreateSignal();
    private readonly TaskCompletionSource _verified = CreateSignal();
    private readonly TaskCompletionSource _settled = CreateSignal();
    private readonly TaskCompletionSource _ended = CreateSignal();
    private readonly Lock _gate = new();
    private volatile bool _hasNodeStarted;
    private volatile bool _isNeededByWork;
    private volatile bool _mustVerify;
    private volatile Task _login = Task.CompletedTask;
    private volatile Task _startChecks = Task.CompletedTask;
    private volatile RepeatRequest? _request;
    private volatile string? _mismatch;
    private Task? _loop;

    /// <param name="node">The candidate in the main election.</param>
    /// <param name="work">What all work of the node shares.</param>
    /// <param name="job">The definition of the <see cref="MigrationJob"/>.</param>
    /// <param name="lease">The migration lease.</param>
    /// <param name="database">The store, if its database may be missing on a first start.</param>
    public Migrator(
        CandidateCore node, WorkContext work, JobDefinition job, MigrationLease lease, IDatabaseStore? database)
    {
        _node = node;
        _job = (MigrationJob)job.Job;
        _lease = lease;
        _wake = new WakeSignal(Clock, Context.Times.RetryPeriod);
        _store = new StoreProbe(Context, lease.Name, database, _wake);
        _database = new DatabaseProbe(Context, _wake);
        _types = new TypeReloader(Context, _job.Clients, _stopping.Token);
        Work = work with { Clock = Clock };
        Slot = new WorkSlot(job);
    }

    /// <summary>Called before each read of the record.</summary>
    public Action? OnReading { get; init; }

    public WorkContext Work { get; }

    public WorkSlot Slot { get; }

    public string Version => _job.Version;

    public IReadOnlyList<IMigrationStep> Steps => _job.Steps;

    public VersionedSteps VersionedSteps => _job.VersionedSteps;

    /// <summary>Completes when <see cref="MigrationDecision.StartsWork"/> has held.</summary>
    public Task Migrated => _migrated.Task;

    /// <summary>Completes when <see cref="MigrationDecision.IsSettled"/> has held.</summary>
    public Task Settled => _settled.Task;

    /// <summary>Whether work has to wait for the migrations.</summary>
    public bool IsPending => !Migrated.IsCompleted;

    /// <inheritdoc cref="MigrationDecision.IsVerified"/>
    public bool IsVerified => _verified.Task.IsCompleted;

    /// <summary>Whether the last step has stopped its host, so that the stop has interrupted nothing.</summary>
    public bool HasFinishedAndStoppedHost { get; private set; }

    /// <summary>Whether the process has what it needs. A leader and a waiting caller check the database.</summary>
    public bool IsReady => _mustVerify ? IsVerified : !IsPending;

    /// <summary>False on an observer, and while this node is on standby or excluded.</summary>
    public bool MayMigrate => !Context.Node.IsPassive;

    /// <summary>How this process's last run has failed, or null if the migrations have succeeded since.</summary>
    public MigrationFailure? LastFailure { get; private set; }

    public string? LastError => LastFailure?.Error;

    /// <summary>After <see cref="Settled"/>, completes when <see cref="Failure"/> includes any mismatch.</summary>
    public Task MismatchCheck { get; private set; } = Task.CompletedTask;

    /// <summary>Why the migrations are failing, or null. A mismatch with the application holds nothing back.</summary>
    public string? Failure => Settled.IsCompleted ? _mismatch : LastError;

    private ElectionContext Context => _node.Context;

    private TimeProvider Clock => Context.Clock;

    /// <summary>Makes the loop wait for what a starting application has begun concurrently.</summary>
    /// <param name="login">A login that is in progress, whose connection the database's check can use.</param>
    /// <param name="startChecks">Fails if a server is unsuitable, in which case nothing may be migrated.</param>
    public void StartAfter(Task login, Task startChecks)
    {
        _login = login;
        _startChecks = startChecks;
        _wake.SetAfter(startChecks);
    }

    public void OnNodeStarted()
    {
        _hasNodeStarted = true;
        Wake();
    }

    /// <summary>A node that leaves standby may be serving requests on the previous schema.</summary>
    public void OnPassiveChanged()
    {
        if (MayMigrate)
            Verify();
        else
            _wake.Set();
    }

    /// <summary>
    /// Returns <see cref="Migrated"/>, for work that a follower does too. The node keeps campaigning, and migrates only
    /// if no other node of its build does.
    /// </summary>
    public Task RequireAsync()
    {
        _isNeededByWork = true;
        _wake.Set();
        return Migrated;
    }

    /// <summary>Makes this process check the database, and migrate if necessary. Idempotent.</summary>
    public void Verify()
    {
        _mustVerify = true;
        Wake();
    }

    /// <summary>Waits until the host may start.</summary>
    public Task WaitForHostAsync(CancellationToken cancellationToken) =>
        WaitAsync(_hostMayStart.Task, cancellationToken);

    /// <summary>Waits until a job may run.</summary>
    public Task WaitForWorkAsync(CancellationToken cancellationToken) =>
        IsPending ? WaitAsync(Settled, cancellationToken) : Task.CompletedTask;

    /// <summary>Waits until the database is up to date.</summary>
    public Task WaitForSchemaAsync(CancellationToken cancellationToken) => WaitAsync(_verified.Task, cancellationToken);

    /// <summary>Runs all steps now, or after the current run, which does not serve this request.</summary>
    public void RunAgain()
    {
        Interlocked.Exchange(ref _request, new())?.Closed.TrySetResult();
        Verify();
    }

    /// <summary>Waits until the runs that <see cref="RunAgain"/> has requested have succeeded.</summary>
    public async Task WaitForRequestsAsync(CancellationToken cancellationToken)
    {
        while (_request is { } request)
            await UntilAsync(request.Closed.Task, cancellationToken);
    }

    /// <summary>Reads the record once, apart from the loop.</summary>
    public async Task<MigrationRecord> ReadAsync(CancellationToken cancellationToken)
    {
        var record = await _store.ReadAsync(holdsLease: false, cancellationToken);
        VersionedSteps.Remember(record);
        return record;
    }

    /// <summary>Ends the current run and releases the migration lease.</summary>
    public async Task StopAsync()
    {
        await _stopping.CancelAsync();
        Task? loop;
        lock (_gate)
            loop = _loop;
        await Task.WhenAny(loop ?? Task.CompletedTask);
        _ended.TrySetCanceled(_stopping.Token);
    }

    private static TaskCompletionSource CreateSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The node does not campaign meanwhile. The token cancels the wait, but not the migrations.</summary>
    private async Task WaitAsync(Task reached, CancellationToken cancellationToken)
    {
        if (reached.IsCompleted)
            return;

        using var waiter = Context.Lifetime.AwaitSchema();
        Verify();
        await UntilAsync(reached, cancellationToken);
    }

    /// <summary>Throws if the loop ends first, because the wait would never end.</summary>
    private Task UntilAsync(Task reached, CancellationToken cancellationToken) =>
        Task.WhenAny(reached, _ended.Task).Unwrap().WaitAsync(cancellationToken);

    private void Wake()
    {
        lock (_gate)
        {
            if (!_stopping.IsCancellationRequested)
                _loop ??= DetachedTask.Start(() => Context.Threads.Start(RunAsync));
        }

        _wake.Set();
    }
}

/// <summary>A step has failed, or the migration lease was lost.</summary>
/// <param name="Error">The message for display.</param>
/// <param name="IsOutage">Whether a server was unavailable, so that the steps themselves may be correct.</param>
internal sealed record MigrationFailure(string Error, bool IsOutage);
