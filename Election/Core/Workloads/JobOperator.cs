using AspireElection.Migrations;
using AspireElection.Partitions;
using AspireElection.Stores;
using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>Validates and stores the commands that an operator gives on any node.</summary>
internal sealed class JobOperator(ElectionContext context, WorkloadController controller)
{
    public JobCommandStore Store { get; } = new(context);

    private Workload Workload => controller.Workload;

    /// <inheritdoc cref="ILeaderElection.GetJobsAsync"/>
    public Task<IReadOnlyList<JobState>> GetJobsAsync(CancellationToken cancellationToken) =>
        JobStateReader.ReadAllAsync(
            context.Store, context.Election, controller.Prepare().InitialStates, cancellationToken);

    /// <returns>Whether the job was paused before.</returns>
    public async Task<bool> SetPausedAsync(string job, bool isPaused, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        var (state, _) = await FindAsync(job, cancellationToken);
        var own = Workload.Find(job);
        if (job == MigrationJob.JobName && own is null or JobDefinition { Job: MigrationJob })
            throw new InvalidOperationException(
                $"The migrations of election '{context.Election}' cannot be paused or resumed. " +
                $"To keep a node from migrating, set {nameof(ElectionOptions.Standby)}.");
        var clock = StoreCapabilities.Of(context.Store).JobClock ?? context.Clock;
        await WriteAsync(
            isPaused ? "pause" : "resume",
            job,
            (_, commands) =>
            {
                var (stored, now) = (commands.PauseOf(job), clock.GetUtcNow());
                var order = Math.Max(now.UtcTicks, Math.Max(stored?.Order ?? 0, HighestOf(job).Pause) + 1);
                // Resuming a job that is not paused must not skip a run that is due. The command is still written,
                // because the leader may remember a pause that the store has lost.
                var at = isPaused || state.IsPaused || stored is { IsPaused: true } ? now : stored?.At ?? default;
                return [JobCommands.ToEntry(job, new PauseCommand(isPaused, at, order))];
            },
            cancellationToken);
        return state.IsPaused;
    }

    public async Task RunAsync(string job, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        var (state, isPartitioned) = await FindAsync(job, cancellationToken);
        if (job == MigrationJob.JobName && (Workload.Migrator is not null || Workload.Find(job) is null))
        {
            RunMigrations();
            return;
        }

        if (state.Status == LeaderJobStatus.Disabled)
            throw new InvalidOperationException(
                $"The job '{job}' of election '{context.Election}' is disabled. " +
                "Enable it in the leader's configuration first.");
        var isService = state.Schedule == JobState.ServiceSchedule;
        if (state.IsPaused && isService)
            throw new InvalidOperationException(
                $"The service '{job}' of election '{context.Election}' is paused. Resume it instead.");
        // The stored state also says running while the service starts, which may be about to fail.
        var hasStarted = Workload.Leader is { IsPlanned: true } leader
            ? leader.Find(job)?.Current?.IsRunning == true
            : state.LastTerm == controller.LeaderTerm;
        if (isService && state.Status == LeaderJobStatus.Running && hasStarted)
            throw new InvalidOperationException(
                $"The service '{job}' of election '{context.Election}' is already running. " +
                "To restart it, pause and resume it.");
        var keys = !isPartitioned ? null : isService ? RunRequest.AllKeys : await ListKeysAsync(job, cancellationToken);
        // The request keeps its ID if its writes are repeated, because the first of them may have been served.
        RunRequest? request = null;
        await WriteAsync(
            "run",
            job,
            (term, commands) =>
            {
                var known = Math.Max(commands.RunRequestOf(job)?.Id ?? 0, HighestOf(job).Request);
                request = request?.Id == known ? request : new RunRequest(Math.Max(term.Token, known + 1), keys);
                return [JobCommands.ToEntry(job, request), JobCommands.ToIdEntry(job, request)];
            },
            cancellationToken);
    }

    private (long Pause, long Request) HighestOf(string job) => Workload.Context?.Commands.HighestOf(job) ?? default;

    /// <summary>Describes the keys that a request covers. A node without the key source uses the plan's keys.</summary>
    private async Task<string> ListKeysAsync(string job, CancellationToken cancellationToken)
    {
        var own = Workload.Partitions?.Definitions.FirstOrDefault(definition => definition.Name == job);
        if (own is { Count: > 0 })
            return RunRequest.AllKeys;
        if (own is null || StoreCapabilities.Of(context.Store).PlansPartitions)
        {
            var map = await new PartitionReader(context.Store, context.Election, job, context.Clock)
                .ReadAsync(JobCommands.None, cancellationToken);
            return RunRequest.Describe(map.Partitions.Select(partition => partition.Key));
        }

        try
        {
            return RunRequest.Describe(await KeySource.ListAsync(own, own.MaxKeys, context, null, cancellationToken));
        }
        catch (Exception exception) when (!cancellationToken.IsCancellationRequested)
        {
            throw new InvalidOperationException(
                $"The job '{job}' of election '{context.Election}' was not requested, because its key source " +
                $"failed: {UntrustedText.Line(exception.Message)}",
                exception);
        }
    }

    /// <summary>Migrations run under their own lease on any node, so they need no request to the leader.</summary>
    private void RunMigrations()
    {
        if (Workload.Migrator is not { MayMigrate: true } migrator)
            throw new InvalidOperationException(
                $"This node cannot run the migrations of election '{context.Election}', because it is an observer, " +
                "is on standby or does not have them. Send the command to another node.");
        migrator.RunAgain();
    }

    private async Task WriteAsync(
        string command,
        string job,
        Func<Term, JobCommands, List<(string Key, string Value)>> write,
        CancellationToken cancellationToken)
    {
        await Store.WriteAsync(write, cancellationToken);
        ControlLog.CommandStored(context.Logger, context.Election, command, job);
        // Work that runs on this node need not wait for the next poll.
        if (Workload.Context?.Commands is { HasRead: true } feed)
            await feed.TryReadAsync(cancellationToken)
                .CompletesWithinAsync(RequestTimeout.Max, context.Clock, cancellationToken);
        Workload.Partitions?.Find(job)?.Refresh();
    }

    /// <summary>Finds a job of this build or, for a node of another build, one that the store lists.</summary>
    private async Task<(JobState State, bool IsPartitioned)> FindAsync(string job, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(job);
        var jobs = await GetJobsAsync(cancellationToken);
        var recorded = jobs.FirstOrDefault(state => state.Job == job);
        // A job that has become partitioned still has its old record, which a later leader marks as removed.
        if (recorded is { Status: not LeaderJobStatus.Removed } &&
            Workload.Partitions?.Definitions.Any(definition => definition.Name == job) != true)
            return (recorded, false);
        var partitioned = (await GetPartitionedAsync(cancellationToken)).ToList();
        if (partitioned.Find(state => state.Job == job) is { } found)
            return (found, true);
        var names = partitioned.Concat(jobs).Select(state => state.Job).Distinct().DefaultIfEmpty("none");
        return recorded is not null ? (recorded, false) : throw new ArgumentException(
            $"Election '{context.Election}' has no job '{job}'; it has: {string.Join(", ", names)}", nameof(job));
    }

    /// <summary>Describes the partitioned services and jobs, as far as commands need it.</summary>
    private async Task<IEnumerable<JobState>> GetPartitionedAsync(CancellationToken cancellationToken)
    {
        var commands = await JobCommands.ReadOrNoneAsync(context.Store, context.Election, cancellationToken);
        var own = Workload.Partitions?.Definitions.Select(d => (d.Name, d.Work is ServiceDefinition)) ?? [];
        return own.Concat(commands.Partitioned.Select(name => (name, commands.IsPartitionedService(name) == true)))
            .Select(((string Name, bool IsService) work) => new JobState
            {
                Job = work.Name,
                Schedule = work.IsService ? JobState.ServiceSchedule : JobSchedule.Manual.ToString(),
                IsPaused = commands.PauseOf(work.Name)?.IsPaused == true,
            });
    }
}
