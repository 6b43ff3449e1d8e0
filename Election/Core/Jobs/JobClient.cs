using AspireElection.Hosting;
using AspireElection.Migrations;
using AspireElection.Partitions;
using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>
/// Runs and awaits the jobs of a candidate, and holds back other leader work until the migrations have succeeded and
/// the host has started.
/// </summary>
internal sealed class JobClient(Candidate candidate) : ICandidateWorkload
{
    private JobAdmission? _admission;
    private JobOperator? _operator;

    /// <summary>
    /// Creates the host's jobs when they are first needed. They cannot be created with the candidate, because they may
    /// depend on it.
    /// </summary>
    public Lazy<bool>? Preparation { get; set; }

    public JobOperator Operator =>
        LazyInitializer.EnsureInitialized(ref _operator, () => new JobOperator(candidate.Context, this));

    /// <summary>The election's leader jobs, or null if it has none.</summary>
    public LeaderJobs? Jobs { get; set; }

    /// <summary>The election's partitioned services and jobs, or null if it has none.</summary>
    public PartitionClient? Partitions { get; set; }

    /// <summary>The leader jobs and the partitioned work that the <c>Jobs</c> section configures.</summary>
    public IReadOnlyList<JobRun> Configurable =>
        [.. Jobs?.All ?? [], .. Partitions?.Definitions.Select(definition => definition.Job) ?? []];

    /// <summary>Runs the election's migrations. Null if there are none to run.</summary>
    public Migrator? Migrator { get; set; }

    /// <summary>Tracks the host's startup. Null if the candidate does not belong to a host.</summary>
    public HostStartup? Startup { get; set; }

    /// <summary>The jobs of this build, including the migrations.</summary>
    public IReadOnlyList<JobRun> All
    {
        get
        {
            Prepare();
            return Migrator is { } migrator ? [migrator.Job, .. Jobs?.All ?? []] : Jobs?.All ?? [];
        }
    }

    /// <inheritdoc cref="ICandidateWorkload.Prepare"/>
    public void Prepare() => _ = Preparation?.Value;

    public JobRun? Find(string job) => All.FirstOrDefault(run => run.Name == job);

    /// <inheritdoc cref="Candidate.TryRunJob"/>
    public bool TryRun(string job)
    {
        if (Migrator is not { } migrator || job != MigrationJob.JobName)
            return candidate.IsLeader && Jobs?.TryRun(job) == true;
        if (candidate.Leadership is not { StopReason: null })
            return false;
        migrator.RunAgain();
        return true;
    }

    /// <inheritdoc cref="Candidate.WaitForJobAsync"/>
    public async Task WaitAsync(string job, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        if (BuildTool.IsRunning)
            return;
        var run = Find(job) ??
            throw new ArgumentException(
                $"Election '{candidate.Election}' has no job '{job}' on this node", nameof(job));
        if (Startup is { } startup)
            await startup.SuperviseAsync(candidate, token => WaitAsync(run, token), cancellationToken);
        else
            await WaitAsync(run, cancellationToken);
    }

    /// <summary>Waits for a term in which the migrations are done, and holds it for the caller.</summary>
    public async Task<Leadership> CampaignAsync(CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        while (true)
        {
            var held = await candidate.UntilLeadingAsync(cancellationToken);
            if (Migrator is not { Recorded.IsCompleted: false } migrator)
                return held.Hold();
            await Task.WhenAny(migrator.Recorded, held.EndNotified).WaitAsync(cancellationToken);
        }
    }

    /// <summary>
    /// Logs why this node yields leadership, and lets another node lead for at most the given duration.
    /// </summary>
    public Task YieldLeadershipAsync(string reason, TimeSpan duration, CancellationToken cancellationToken)
    {
        JobLog.Yielding(candidate.Context.Logger, candidate.Context.Labels.Own, candidate.Election, reason);
        return candidate.Lifetime.YieldLeadershipAsync(duration, cancellationToken);
    }

    Func<Leadership, Task> ICandidateWorkload.Gate(Func<Leadership, Task> work)
    {
        if (Migrator is null && _admission is null)
            return work;
        return async held =>
        {
            await Task.WhenAll(Migrator?.Recorded ?? Task.CompletedTask, _admission?.AllAdmitted ?? Task.CompletedTask)
                .WaitAsync(held.Resigning);
            if (held.IsTrusted)
                await work(held);
        };
    }

    void ICandidateWorkload.AdmitAll()
    {
        _admission?.AdmitAll();
        Partitions?.Start();
    }

    void ICandidateWorkload.OnStarted() => Migrator?.Prepare();

    Task ICandidateWorkload.StopAsync() =>
        Task.WhenAll(Partitions?.StopAsync() ?? Task.CompletedTask, Migrator?.StopAsync() ?? Task.CompletedTask);

    string ICandidateWorkload.DescribeRunningWork() =>
        candidate.Context.Node.Purpose == CandidatePurpose.Partition ? "the work of this partition"
        : Jobs?.All.Where(job => job.IsRunning).Select(job => $"'{job.Name}'").ToList() is { Count: > 0 } running
            ? string.Join(", ", running)
            : $"a {nameof(ElectionOptions.WhileLeading)} function, or a {nameof(Leadership)} that was not disposed";

    private async Task WaitAsync(JobRun run, CancellationToken cancellationToken)
    {
        // Waiting for the migrations suspends the campaign. The wait begins before the candidate starts, so that the
        // node never appears to campaign.
        var migrated = Migrator?.WaitAsync(mustCheckDatabase: run == Migrator.Job, cancellationToken);
        candidate.Lifetime.TryStart(prepare: () =>
        {
            _admission = new JobAdmission();
            Jobs?.Admission = _admission;
        });
        await (migrated ?? Task.CompletedTask);
        if (run == Migrator?.Job)
            return;
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, candidate.Lifetime.Stopping);
        await new JobWait(candidate, candidate.Context, Jobs!, run).RunAsync(end.Token);
    }
}
