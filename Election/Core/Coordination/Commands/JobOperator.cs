using AspireElection.Migrations;
using AspireElection.Stores;
using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>Validates and stores the commands that an operator gives on any node.</summary>
internal sealed partial class JobOperator(ElectionContext context, WorkloadController controller)
{
    public JobCommandStore Store { get; } = new(context);

    public JobDirectory Jobs { get; } = new(context, controller);

    public DateTimeOffset Now => (StoreCapabilities.Of(context.Store).JobClock ?? context.Clock).GetUtcNow();

    private Workload Workload => controller.Workload;

    private bool HasLeaderJobNamedLikeMigrations =>
        Workload.Migrator is null && Workload.Find(MigrationJob.JobName) is not null;

    /// <summary>The user's name, if any, is stored with a pause.</summary>
    public async Task<PreparedCommand> PreparePauseAsync(
        string job, bool isPaused, string? user, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        var (state, _) = await Jobs.FindAsync(job, cancellationToken);
        if (IsMigration(job))
            throw new InvalidOperationException(
                $"The migrations of election '{context.Election}' cannot be paused or resumed. " +
                $"To keep a node from migrating, set {nameof(ElectionOptions.Standby)}.");
        var command = PreparedCommand.Of(
            () => WriteAsync(isPaused ? "pause" : "resume", job, Create, cancellationToken));
        return command with { HasEffect = state.IsPaused != isPaused };

        List<(string Key, string Value)> Create(Term term, JobCommands commands)
        {
            var stored = commands.PauseOf(job);
            var now = Now;
            var order = Math.Max(now.UtcTicks, Math.Max(stored?.Order ?? 0, HighestOf(job).Pause) + 1);
            // Resuming a job that is not paused must not skip a run that is due. The command is still written,
            // because the leader may remember a pause that the store has lost.
            var isPauseLost = state.IsPaused && stored is not { IsPaused: true };
            var known = stored ?? new PauseCommand(IsPaused: false, At: default);
            var last = isPauseLost ? null : known;
            return [JobCommands.ToEntry(job, PauseCommand.After(last, isPaused, now, order, user))];
        }
    }

    /// <summary>Requests a run for the given <see cref="JobContext.ScheduledTime"/>, or else for now.</summary>
    public async Task<PreparedCommand> PrepareRunAsync(
        string job, DateTimeOffset? time, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        // The store is not read first, because the migrations may have to create its database.
        if (job == MigrationJob.JobName && controller.Prepare().Migrator is { MayMigrate: true } migrator)
        {
            return PreparedCommand.Of(new(Count: 1), () =>
            {
                migrator.RunAgain();
                return Task.CompletedTask;
            });
        }

        var (state, isPartitioned) = await Jobs.FindAsync(job, cancellationToken);
        // Migrations run under their own lease on any node, so the leader takes no request for them.
        if (job == MigrationJob.JobName && !HasLeaderJobNamedLikeMigrations)
            throw new InvalidOperationException(
                $"This node cannot run the migrations of election '{context.Election}', because it is an observer, " +
                "is on standby or does not have them. Send the command to another node.");

        ThrowIfDisabled(state);
        var isService = state.Schedule == JobState.ServiceSchedule;
        if (state.IsPaused && isService)
            throw new InvalidOperationException(
                $"The service '{job}' of election '{context.Election}' is paused. Resume it instead.");
        if (isService && IsServiceRunning(state))
            throw new InvalidOperationException(
                $"The service '{job}' of election '{context.Election}' is already running. " +
                "To restart it, pause and resume it.");

        var (scope, runs, selection) = isPartitioned
            ? await SelectPartitionsAsync(job, isService, cancellationToken)
            : new(new(0, Keys: null), DescribeRequestedRun(state), RunSelection.All);
        // The request keeps its ID if its writes are repeated, because the first of them may have been served.
        RunRequest? request = null;
        return new(StoreAsync) { Runs = runs, Selection = selection };

        async Task<RunRequest?> StoreAsync()
        {
            await WriteAsync("run", job, Create, cancellationToken);
            return request;
        }

        List<(string Key, string Value)> Create(Term term, JobCommands commands)
        {
            var stored = commands.RunRequestOf(job)?.Id ?? 0;
            if (request is null || request.Id != stored)
            {
                var earlierRun = scope.At ?? time;
                request = scope with
                {
                    Id = NextId(job, term, stored),
                    At = earlierRun ?? Now,
                    MadeAt = earlierRun is null ? null : Now,
                };
            }

            return [JobCommands.ToEntry(job, request)];
        }
    }

    /// <summary>Requests a run of a leader job, and returns the ID of the stored request.</summary>
    /// <param name="job">The job, which the leader's build need not have.</param>
    /// <param name="unlessAfter">If set, a stored request with a higher ID makes this one unnecessary.</param>
    /// <param name="onStored">Receives the ID as soon as a leader can read the request.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    public async Task<long> DemandRunAsync(
        string job, long? unlessAfter, Action<long>? onStored, CancellationToken cancellationToken)
    {
        long id = 0;
        // The log is for the commands of operators, and an application may demand a run after each edit.
        await Store.WriteAsync(Create, () => onStored?.Invoke(id), cancellationToken);
        await NotifyLocalWorkAsync(job, cancellationToken);
        return id;

        List<(string Key, string Value)> Create(Term term, JobCommands commands)
        {
            id = commands.RunRequestOf(job)?.Id ?? 0;
            if (id > unlessAfter)
                return [];

            id = NextId(job, term, unlessAfter ?? id);
            var request = new RunRequest(id, Keys: null) { At = Now };
            return [JobCommands.ToEntry(job, request)];
        }
    }

    public async Task<PreparedCommand> PreparePartitionRunAsync(
        string job, string key, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(key);
        var (state, isPartitioned) = await Jobs.FindAsync(job, cancellationToken);
        if (!isPartitioned || state.Schedule == JobState.ServiceSchedule)
            throw new ArgumentException($"Election '{context.Election}' has no partitioned job '{job}'.", nameof(job));
        ThrowIfDisabled(state);
        var keys = (await Jobs.ListKeysAsync(job, cancellationToken)).Keys;
        ThrowIfUnknownKey(job, key, keys.Keys);
        var earlier = await Store.ReadAsync(cancellationToken);
        var queue = earlier.KeyRequestsOf(job);
        var observed = await Jobs.ObserveWithHistoryAsync(
            job, each => each == key || queue.Find(each) is not null, earlier, cancellationToken);
        var target = ListTargets(job, [keys[key]], observed, earlier)[0];
        ThrowIfUnknownZone(job, target);
        ThrowIfNotBegun(job, target);
        var served = FindServed(queue, keys.Keys, observed);
        RunRequest? request = null;
        return new(StoreAsync) { Runs = AffectedRuns.Of([key]) };

        async Task<RunRequest?> StoreAsync()
        {
            await WriteAsync("run one partition of", job, Add, cancellationToken);
            return request;
        }

        List<(string Key, string Value)> Add(Term term, JobCommands commands)
        {
            var stored = commands.KeyRequestsOf(job);
            // A write that is repeated may already have been served.
            if (stored.Requests.Contains(request))
                return [];
            request = new(NextId(job, term, stored.Id), RunRequest.Hash(key)) { At = Now };
            List<RunRequest> open = [.. stored.Requests.Except(served).Where(r => r.Keys != request.Keys), request];
            return open.Count <= RequestQueue.MaxCount
                ? [JobCommands.ToKeyRequestsEntry(job, new(request.Id, open))]
                : throw new InvalidOperationException(
                    $"{RequestQueue.MaxCount} requested partitions of the job '{job}' have not started yet, which is " +
                    "the limit. Try again later, or run the whole job.");
        }
    }

    /// <summary>The user's name, if any, is for the log.</summary>
    public async Task<PreparedCommand> PrepareCancelAsync(string job, string? user, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        var (state, isPartitioned) = await Jobs.FindAsync(job, cancellationToken);
        var refusal = $"'{job}' of election '{context.Election}' cannot be canceled";
        if (state.Schedule == JobState.ServiceSchedule)
            throw new InvalidOperationException($"The service {refusal}. Pause it instead.");
        if (IsMigration(job))
            throw new InvalidOperationException($"The job {refusal}. Stop the node that migrates instead.");
        var stored = await Store.ReadAsync(cancellationToken);
        var observed = await Jobs.ObserveAsync(state, isPartitioned, stored, cancellationToken);
        var now = Now;
        var runs = RunRequest.Describe(ObservedJob.FindCancelable(observed, now));
        return runs.Length == 0
            ? PreparedCommand.Nothing
            : PreparedCommand.Of(() => WriteAsync("cancel", job, Create, cancellationToken));

        List<(string Key, string Value)> Create(Term term, JobCommands commands)
        {
            var id = NextId(job, term, commands.CancelOf(job)?.Id);
            var by = $"{user ?? "a caller"} on {context.Node.Id.NodeId}";
            return [JobCommands.ToEntry(job, new CancelCommand(id, runs, by) { At = now })];
        }
    }

    /// <summary>Stores what a command has done. It is only for display, so a failure is no error.</summary>
    public async Task TryRecordAsync(string job, CommandSummary summary)
    {
        try
        {
            await Store.WriteAsync((_, _) => [JobCommands.ToEntry(job, summary)], CancellationToken.None);
        }
        catch (Exception)
        {
            // The page keeps showing the previous command, with its time.
        }
    }

    private bool IsServiceRunning(JobState stored)
    {
        if (stored.Status != LeaderJobStatus.Running)
            return false;

        // The stored state also says running while the service starts, which may be about to fail. Only the leader can
        // see the difference.
        var localWork = Workload.Leader;
        var thisNodeRunsLeaderWork = localWork is { IsPlanned: true };
        if (thisNodeRunsLeaderWork)
            return localWork!.Find(stored.Job)?.Current?.IsRunning == true;

        // A former leader that crashed has left its state at running.
        return stored.LastTerm == controller.LeaderTerm;
    }

    private bool IsMigration(string job) =>
        job == MigrationJob.JobName && Workload.Find(job) is null or JobDefinition { Job: MigrationJob };

    private void ThrowIfDisabled(JobState state)
    {
        if (state.Status == LeaderJobStatus.Disabled)
            throw new InvalidOperationException(
                $"The job '{state.Job}' of election '{context.Election}' is disabled. " +
                "Enable it in the leader's configuration first.");
    }

    private long NextId(string job, Term term, long? stored) =>
        Math.Max(term.Token, Math.Max(stored ?? 0, HighestOf(job).Request) + 1);

    private (long Pause, long Request) HighestOf(string job) => Workload.Context?.Commands.HighestOf(job) ?? default;

    private async Task WriteAsync(
        string command,
        string job,
        Func<Term, JobCommands, List<(string Key, string Value)>> write,
        CancellationToken cancellationToken)
    {
        await Store.WriteAsync(write, cancellationToken);
        ControlLog.CommandStored(context.Logger, context.Election, command, job);
        await NotifyLocalWorkAsync(job, cancellationToken);
    }

    /// <summary>Work that runs on this node need not wait for the next poll.</summary>
    private async Task NotifyLocalWorkAsync(string job, CancellationToken cancellationToken)
    {
        if (Workload.Context?.Commands is { HasRead: true } feed)
            await feed.TryReadAsync(cancellationToken)
                .CompletesWithinAsync(RequestTimeout.Max, context.Clock, cancellationToken);
        Workload.Partitions?.Find(job)?.Refresh();
    }
}
