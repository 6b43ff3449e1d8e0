using AspireElection.Partitions;
using AspireElection.Stores;

namespace AspireElection.Jobs;

/// <summary>Finds the jobs, keys and runs that a command refers to, also if this node's build lacks the job.</summary>
internal sealed class JobDirectory(ElectionContext context, WorkloadController controller)
{
    /// <summary>Marks an exception's data if the name is unknown, as opposed to a job of the wrong kind.</summary>
    public const string UnknownJob = "AspireElection.UnknownJob";

    private Workload Workload => controller.Workload;

    /// <inheritdoc cref="ILeaderElection.GetJobsAsync"/>
    public Task<IReadOnlyList<JobState>> GetJobsAsync(CancellationToken cancellationToken) =>
        new JobList(context, controller.Prepare()).ReadAsync(cancellationToken);

    public PartitionDefinition? FindOwn(string job) =>
        Workload.Partitions?.Definitions.FirstOrDefault(definition => definition.Name == job);

    /// <summary>Returns the job in this node's build, whether or not it is partitioned, or null.</summary>
    public WorkDefinition? FindOwnWork(string job) => FindOwn(job)?.Work ?? Workload.Find(job);

    /// <summary>Lists the current keys. A node without the key source uses the plan's keys.</summary>
    public async Task<ReturnedKeys> ListKeysAsync(string job, CancellationToken cancellationToken)
    {
        var own = FindOwn(job);
        if (own is { Count: > 0 })
            return new(KeysOf(PartitionPlan.Unassigned(own.Count)), Plan: null);

        var usesPlan = own is null || StoreCapabilities.Of(context.Store).PlansPartitions;
        var plan = usesPlan || own!.TracksListings ? (await ReadMapAsync(job, cancellationToken)).Plan : null;
        if (usesPlan)
            return plan is null ? ReturnedKeys.None : new(KeysOf(plan), plan);

        try
        {
            return new(await KeySource.ListAsync(own!, own!.MaxKeys, context, onCalled: null, cancellationToken), plan);
        }
        catch (Exception exception) when (!cancellationToken.IsCancellationRequested)
        {
            throw new InvalidOperationException(
                $"The job '{job}' of election '{context.Election}' was not requested, because its key source " +
                $"failed: {UntrustedText.Line(exception.Message)}",
                exception);
        }
    }

    /// <summary>Lists the current keys that have not ended, and so can still succeed.</summary>
    public async Task<IEnumerable<string>> ListDueKeysAsync(string job, CancellationToken cancellationToken)
    {
        var now = (StoreCapabilities.Of(context.Store).JobClock ?? context.Clock).GetUtcNow();
        var returned = await ListKeysAsync(job, cancellationToken);
        return returned.Keys.Values.Where(key => key.Includes(now)).Select(key => key.Key);
    }

    /// <summary>Reads what a command affects: the job itself, or each of its partitions.</summary>
    public async Task<List<ObservedJob>> ObserveAsync(
        JobState job, bool isPartitioned, JobCommands commands, CancellationToken cancellationToken)
    {
        var observed = await ObserveWithRemovedAsync(job, isPartitioned, commands, cancellationToken);
        return observed.FindAll(each => !each.IsRemoved);
    }

    /// <summary>Also reads the removed keys that may have unfinished runs.</summary>
    public async Task<List<ObservedJob>> ObserveWithRemovedAsync(
        JobState job, bool isPartitioned, JobCommands commands, CancellationToken cancellationToken)
    {
        if (isPartitioned)
            return await ObservePartitionsAsync(job.Job, commands, cancellationToken);

        var observed = ObservedJob.Of(job, commands.For(job.Job)(null));
        // A new leader writes its catalog only after a moment, and an earlier one's may have another version.
        if (job.View.Listed is null || job.View.Listed.Term != controller.LeaderTerm)
            observed = observed with { LeaderVersion = Workload.Find(job.Job)?.Schedule?.Version };

        return [observed with { IsAttended = job.LastTerm == controller.LeaderTerm }];
    }

    /// <inheritdoc cref="PartitionMap.ReadAllStatesAsync"/>
    public async Task<List<ObservedJob>> ObservePartitionsAsync(
        string job, JobCommands commands, CancellationToken cancellationToken)
    {
        var map = await ReadMapAsync(job, cancellationToken);
        return Observe(map, await map.ReadAllStatesAsync(cancellationToken), commands);
    }

    /// <inheritdoc cref="PartitionMap.ReadStatesAsync"/>
    public async Task<List<ObservedJob>> ObserveWithHistoryAsync(
        string job, Func<string, bool> selects, JobCommands commands, CancellationToken cancellationToken)
    {
        var map = await ReadMapAsync(job, cancellationToken);
        return Observe(map, await map.ReadStatesAsync(selects, cancellationToken), commands);
    }

    /// <summary>Finds a job of this build or, for a node of another build, one that the store lists.</summary>
    public async Task<(JobState State, bool IsPartitioned)> FindAsync(string job, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(job);
        var initial = controller.Prepare().InitialStates;
        if (initial.Find(state => state.Job == job) is { } own && controller.LeaderTerm is { } term)
        {
            var listed =
                await JobStateReader.ReadListedAsync(context.Store, context.Election, own, term, cancellationToken);
            if (listed is not null)
                return (listed, false);
        }

        var jobs = await JobStateReader.ReadAllAsync(context.Store, context.Election, initial, cancellationToken);
        var recorded = jobs.FirstOrDefault(state => state.Job == job);
        // A job that has become partitioned still has its old record, which a later leader marks as removed.
        if (recorded is { Status: not LeaderJobStatus.Removed } && FindOwn(job) is null)
            return (recorded, false);
        var partitioned = (await GetPartitionedAsync(cancellationToken)).ToList();
        if (partitioned.Find(state => state.Job == job) is { } found)
            return (found, true);
        if (recorded is not null)
            return (recorded, false);

        var names = partitioned.Concat(jobs).Select(state => state.Job).Distinct().DefaultIfEmpty("none");
        var message = $"Election '{context.Election}' has no job '{job}'; it has: {string.Join(", ", names)}";
        throw new ArgumentException(message, nameof(job)) { Data = { [UnknownJob] = true } };
    }

    private static Dictionary<string, PartitionKey> KeysOf(PartitionPlan plan) =>
        plan.Keys.OfType<string>().ToDictionary(key => key, plan.KeyOf);

    private static List<ObservedJob> Observe(
        PartitionMap map, List<(PartitionState Partition, JobState? State)> partitions, JobCommands commands)
    {
        var commandsFor = commands.For(map.Service);
        return partitions.ConvertAll(each =>
        {
            var key = each.Partition.Key;
            return ObservedJob.Of(each.State, commandsFor(key) with { Listing = map.Plan?.ListingOf(key) }) with
            {
                IsAttended = each.Partition.Owner is { } owner && owner.NodeId == each.State?.LastNode,
                IsRemoved = each.Partition.IsRemoved,
            };
        });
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
                Status = IsDisabledEverywhere(work.Name, commands) ? LeaderJobStatus.Disabled : LeaderJobStatus.Waiting,
            });
    }

    private bool IsDisabledEverywhere(string job, JobCommands commands)
    {
        var isStoredAsDisabled = commands.DisablingOf(job) is { IsPaused: true };
        if (!isStoredAsDisabled)
            return false;

        // If this node has the work enabled, the stored flag is outdated.
        return FindOwn(job) is null or { Work.Override.IsDisabled: true };
    }

    private Task<PartitionMap> ReadMapAsync(string job, CancellationToken cancellationToken) =>
        new PartitionReader(context.Store, context.Election, job, context.Clock)
            .ReadAsync(JobCommands.None, cancellationToken);
}
