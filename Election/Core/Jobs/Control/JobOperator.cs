using AspireElection.Migrations;
using AspireElection.Stores;
using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>Validates and stores the commands that an operator gives on any node.</summary>
internal sealed class JobOperator(ElectionContext context, JobClient client)
{
    public JobCommandStore Store { get; } = new(context);

    /// <inheritdoc cref="ILeaderElection.GetJobsAsync"/>
    public Task<IReadOnlyList<JobState>> GetJobsAsync(CancellationToken cancellationToken) =>
        JobStateReader.ReadAllAsync(
            context.Store,
            context.Election,
            [.. client.All.Select(job => new JobState { Job = job.Name, Schedule = job.Settings.Schedule.ToString() })],
            cancellationToken);

    public async Task SetPausedAsync(string job, bool isPaused, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        var state = await FindAsync(job, cancellationToken);
        if (job == MigrationJob.JobName && client.Find(job)?.Job is null or MigrationJob)
            throw new InvalidOperationException(
                $"The migrations of election '{context.Election}' cannot be paused or resumed. " +
                $"To keep a node from migrating, set {nameof(ElectionOptions.Standby)}.");
        var clock = client.Jobs?.Clock ?? StoreCapabilities.Of(context.Store).JobClock ?? context.Clock;
        await WriteAsync(
            isPaused ? "pause" : "resume",
            job,
            (term, commands, limit) =>
            {
                var stored = commands.PauseOf(job);
                if (!isPaused && stored is { IsPaused: false })
                    return ValueTask.CompletedTask;
                // Resuming a job that is not paused must not skip a run that is due. The command is still written,
                // because the leader may remember a pause that the store has lost.
                var at = isPaused || stored is not null || state.IsPaused ? clock.GetUtcNow() : DateTimeOffset.MinValue;
                return JobCommands.WritePauseAsync(context.Store, term, job, new(isPaused, at), limit);
            },
            cancellationToken);
    }

    public async Task RunAsync(string job, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        var state = await FindAsync(job, cancellationToken);
        if (job == MigrationJob.JobName && (client.Migrator is not null || client.Find(job) is null))
        {
            RunMigrations();
            return;
        }

        if (state.Status == LeaderJobStatus.Disabled)
            throw new InvalidOperationException(
                $"The job '{job}' of election '{context.Election}' is disabled. " +
                "Enable it in the leader's configuration first.");
        if (state.IsPaused && state.Schedule == JobSchedule.WhileLeading.ToString())
            throw new InvalidOperationException(
                $"The service '{job}' of election '{context.Election}' is paused. Resume it instead.");
        await WriteAsync(
            "run",
            job,
            (term, _, limit) => JobCommands.WriteRunRequestAsync(context.Store, term, job, limit),
            cancellationToken);
    }

    /// <summary>Migrations run under their own lease on any node, so they need no request to the leader.</summary>
    private void RunMigrations()
    {
        if (client.Migrator is not { MayMigrate: true } migrator)
            throw new InvalidOperationException(
                $"This node cannot run the migrations of election '{context.Election}', because it is an observer, " +
                "is on standby or does not have them. Send the command to another node.");
        migrator.RunAgain();
    }

    private async Task WriteAsync(
        string command,
        string job,
        Func<Term, JobCommands, CancellationToken, ValueTask> write,
        CancellationToken cancellationToken)
    {
        await Store.WriteAsync(write, cancellationToken);
        ControlLog.CommandStored(context.Logger, context.Election, command, job);
        client.Partitions?.Find(job)?.Refresh();
        if (client.Jobs?.Poller is { } poller)
            await poller.RefreshAsync().CompletesWithinAsync(RequestTimeout.Max, context.Clock, cancellationToken);
    }

    /// <summary>Finds a job of this build or, for a node of another build, one that a leader has recorded.</summary>
    private async Task<JobState> FindAsync(string job, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(job);
        var jobs = await GetJobsAsync(cancellationToken);
        // A job that has become partitioned still has its old record, marked as removed.
        if (jobs.FirstOrDefault(state => state.Job == job) is { Status: not LeaderJobStatus.Removed } found)
            return found;
        jobs = [.. await GetPartitionedAsync(cancellationToken), .. jobs];
        return jobs.FirstOrDefault(state => state.Job == job) ?? throw new ArgumentException(
            $"Election '{context.Election}' has no job '{job}'; " +
            $"it has: {string.Join(", ", jobs.Select(state => state.Job).Distinct().DefaultIfEmpty("none"))}",
            nameof(job));
    }

    /// <summary>Describes the partitioned services and jobs, as far as commands need it.</summary>
    private async Task<IEnumerable<JobState>> GetPartitionedAsync(CancellationToken cancellationToken)
    {
        var commands = await JobCommands.ReadOrNoneAsync(context.Store, context.Election, cancellationToken);
        var own = client.Partitions?.Definitions.Select(d => (d.Name, d.Job.IsService)) ?? [];
        return own.Concat(commands.Partitioned.Select(name => (name, commands.IsPartitionedService(name) == true)))
            .Select(((string Name, bool IsService) work) => new JobState
            {
                Job = work.Name,
                Schedule = (work.IsService ? JobSchedule.WhileLeading : JobSchedule.Manual).ToString(),
                IsPaused = commands.PauseOf(work.Name)?.IsPaused == true,
            });
    }
}
