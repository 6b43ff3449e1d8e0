using System.Collections.Concurrent;
using AspireElection.Jobs;
using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection.Migrations;

/// <summary>A tenant step's part in the job <c>migrations</c>: it migrates all tenants that lack a record.</summary>
/// <param name="set">The step's tenants.</param>
/// <param name="turn">The step's place among the build's steps.</param>
internal sealed class TenantPass(TenantSet set, TenantTurn turn)
{
    private static readonly TimeSpan LogInterval = TimeSpan.FromSeconds(10);

    /// <summary>The tenants that a request to run all steps again has not reached yet.</summary>
    private readonly ConcurrentDictionary<Tenant, bool> _toRepeat = [];

    private ElectionContext Node => set.Node;

    /// <summary>Reads the records. Only while the store is unavailable, it checks the databases instead.</summary>
    public async Task<bool> IsUpToDateAsync(CancellationToken cancellationToken)
    {
        await set.Keys.ListAfterAsync(TenantKeys.CreateMark(), cancellationToken);
        try
        {
            await set.ReadRecordsAsync(cancellationToken);
            return set.All.All(tenant => tenant.IsMigrated);
        }
        catch (StoreUnavailableException)
        {
            var pending = 0;
            await ForEachAsync([.. set.All.Where(tenant => !tenant.IsMigrated)], CheckAsync, cancellationToken);
            return pending <= set.Step.Options.MaxBrokenTenants;

            async Task CheckAsync(Tenant tenant)
            {
                var mayPass = Volatile.Read(ref pending) <= set.Step.Options.MaxBrokenTenants;
                if (mayPass && !await IsUpToDateAsync(tenant, cancellationToken))
                    Interlocked.Increment(ref pending);
            }
        }
    }

    public string? FindMigratedKey() => set.All.FirstOrDefault(tenant => tenant.IsMigrated)?.Key;

    /// <summary>Makes the next run open every tenant's database.</summary>
    public async Task RepeatAllAsync(CancellationToken cancellationToken)
    {
        await set.Keys.ListAfterAsync(TenantKeys.CreateMark(), cancellationToken);
        _toRepeat.Clear();
        foreach (var tenant in set.All)
            _toRepeat[tenant] = true;
    }

    /// <exception cref="InvalidOperationException">More tenants are broken than a new build allows.</exception>
    public async Task RunAsync(JobContext context, CancellationToken cancellationToken)
    {
        var hasBuildSucceeded = await turn.BeginAsync(context, cancellationToken);
        try
        {
            await set.Keys.ListAfterAsync(TenantKeys.CreateMark(), cancellationToken);
        }
        catch (InvalidOperationException) when (hasBuildSucceeded)
        {
            // The watcher reports the source, and migrates its tenants when it has recovered.
            return;
        }

        await set.ReadRecordsAsync(cancellationToken);
        // A tenant may take minutes to fail. It must not delay the others, nor a restart, after which it is retried.
        var pending = set.All.Where(tenant => _toRepeat.ContainsKey(tenant) || IsAwaited(tenant))
            .OrderBy(tenant => tenant.State == TenantState.Failed).ThenBy(tenant => tenant.Key, StringComparer.Ordinal)
            .ToList();
        if (pending.Count > 0)
            await MigrateAsync(pending, context, cancellationToken);

        if (set.FindProblem() is not { } problem)
            return;

        if (problem.Count > set.Step.Options.MaxBrokenTenants && !hasBuildSucceeded)
            throw new InvalidOperationException(problem.Text, problem.Exception);

        TenantLog.Tolerated(Node.Logger, Node.Election, problem.Text);

        bool IsAwaited(Tenant tenant) =>
            !tenant.IsMigrated && !(hasBuildSucceeded && tenant.State == TenantState.Failed);
    }

    private async Task<bool> IsUpToDateAsync(Tenant tenant, CancellationToken cancellationToken)
    {
        var isUpToDate = false;
        var checking = Node.Threads.StartLongRunning(async () =>
        {
            await using var database = set.Step.Open(tenant.Key);
            isUpToDate = await database.Step.IsUpToDateAsync(cancellationToken);
        });
        // A tenant that cannot be read counts as pending, and its attempt reports the error when the store is back.
        await Task.WhenAny(checking);
        return checking.Exception is null && isUpToDate;
    }

    private async Task MigrateAsync(List<Tenant> pending, JobContext context, CancellationToken cancellationToken)
    {
        var ended = 0;
        // A retry of the same broken tenants is logged as a failure of the job.
        var isLogged = pending[0].State != TenantState.Failed;
        if (isLogged)
            TenantLog.Beginning(Node.Logger, Node.Election, set.Step.Name, pending.Count, set.All.Count());

        var migrating = ForEachAsync(pending, MigrateOneAsync, cancellationToken);
        while (!await migrating.CompletesWithinAsync(LogInterval, Node.Clock, CancellationToken.None))
            LogProgress();

        await migrating;
        if (isLogged)
            LogProgress();

        async Task MigrateOneAsync(Tenant tenant)
        {
            await RefreshKeysAsync(cancellationToken);
            var reason = _toRepeat.TryRemove(tenant, out _) ? TenantReason.Repeat : TenantReason.Unrecorded;
            if (set.Find(tenant.Key) == tenant)
                await Node.Threads.Track(set.AttemptAsync(tenant, reason, mark: 0)).WaitAsync(cancellationToken);

            // An attempt that the node's stop has ended leaves no failure.
            set.Stopping.ThrowIfCancellationRequested();
            using var untraced = Untraced.Start("tenants");
            await context.ReportAsync((double)Interlocked.Increment(ref ended) / pending.Count);
        }

        void LogProgress() => TenantLog.Progress(
            Node.Logger,
            Node.Election,
            set.Step.Name,
            pending.Count(tenant => tenant.IsMigrated && !_toRepeat.ContainsKey(tenant)),
            pending.Count,
            pending.Count(tenant => tenant.State == TenantState.Failed));
    }

    /// <summary>A pass can take long, and must not create the database of a tenant that was deleted since.</summary>
    private async Task RefreshKeysAsync(CancellationToken cancellationToken)
    {
        try
        {
            if (set.Keys.IsDue())
                await set.Keys.ListAfterAsync(set.Keys.ListedMark, cancellationToken);
        }
        catch (InvalidOperationException)
        {
            // The pass continues with the keys that it has.
        }
    }

    private Task ForEachAsync(List<Tenant> tenants, Func<Tenant, Task> action, CancellationToken cancellationToken)
    {
        var queue = new ConcurrentQueue<Tenant>(tenants);
        var workers = Math.Min(set.Step.Options.MaxConcurrency, tenants.Count);
        return Task.WhenAll(Enumerable.Range(0, workers).Select(async _ =>
        {
            while (queue.TryDequeue(out var tenant))
            {
                cancellationToken.ThrowIfCancellationRequested();
                await action(tenant);
            }
        }));
    }
}
