using AspireElection.Partitions;
using AspireElection.Stores;
using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>Lists the leader's work, and each partitioned job or service as one entry.</summary>
internal sealed class JobList(ElectionContext context, Workload workload)
{
    /// <summary>A partition's record can cost one request, and a job can have thousands of partitions.</summary>
    private const int SampleSize = 32;

    /// <inheritdoc cref="ILeaderElection.GetJobsAsync"/>
    public async Task<IReadOnlyList<JobState>> ReadAsync(CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        var stored =
            await JobStateReader.ReadAsync(context.Store, context.Election, workload.InitialStates, cancellationToken);
        var own = workload.Partitions?.Definitions.ToDictionary(each => each.Name, each => each.Work) ?? [];
        var partitioned = await Task.WhenAll(own.Keys.Union(stored.Commands.Partitioned)
            .Where(name => !stored.Jobs.Any(job => job.Job == name && IsLeaderWork(job, own.ContainsKey(name))))
            .Select(name => SummarizeAsync(name, own.GetValueOrDefault(name), stored.Commands, cancellationToken)));
        var now = (StoreCapabilities.Of(context.Store).JobClock ?? context.Clock).GetUtcNow();
        var jobs = partitioned.Concat(stored.Jobs.Select(job => job.WithOwedAt(now))).DistinctBy(job => job.Job);
        return [.. jobs.OrderBy(job => job.Job, StringComparer.Ordinal)];
    }

    /// <summary>A name that has changed its kind has records of both, and the leader's build decides.</summary>
    private static bool IsLeaderWork(JobState job, bool isPartitionedHere) =>
        isPartitionedHere ? job.View.Listed is not null : job.Status != LeaderJobStatus.Removed;

    private async Task<JobState> SummarizeAsync(
        string name, WorkDefinition? own, JobCommands commands, CancellationToken cancellationToken)
    {
        var map = workload.Partitions?.Find(name) is { IsCurrent: true } node
            ? node.Map
            : await new PartitionReader(context.Store, context.Election, name, context.Clock)
                .ReadAsync(commands, cancellationToken);
        var isService = own?.IsService ?? commands.IsPartitionedService(name) == true;
        var isCron = own?.Schedule is { IsCron: true };
        var records = isCron ? [] : await ReadSampleAsync(map, isService, cancellationToken);
        // Any partition of a cron job can have unfinished runs.
        if (isCron || map.RemovedKeys.Count > 0 || records.Exists(each => each.State?.HasCronSchedule == true))
            records = await map.ReadAllStatesAsync(cancellationToken);

        var recorded = records.Where(each => each.State is not null).Select(each => (each.Partition, each.State!));
        var state = Combine(map, [.. recorded], records.Count(each => !each.Partition.IsRemoved), isService);
        if (state.Status == LeaderJobStatus.Done && !await HaveAllSucceededAsync(map, own, cancellationToken))
            state = state with { Status = LeaderJobStatus.Waiting };

        // The recorded schedule of a partition has its key's time zone.
        var usesOwnSchedule = own is not null && (state.Schedule.Length == 0 || map.HasTimeZones);
        state = state with { Schedule = usesOwnSchedule ? own!.ScheduleText : map.DescribeSchedule(state.Schedule) };

        var isEnabledHere = own is { Override.IsDisabled: false };
        var isDisabled = !isEnabledHere && commands.DisablingOf(name) is { IsPaused: true };
        // Nodes that have the work disabled do not report for it.
        if (own is null && map.Nodes.Count == 0 && !isDisabled)
            state = state with { State = "removed: no running node has this partitioned work", NextRun = null };

        return state.WithControl(commands.PauseOf(name)?.IsPaused == true, isDisabled);
    }

    /// <summary>Whether each partition of a run-once job has this build's version, which no sample shows.</summary>
    private static async Task<bool> HaveAllSucceededAsync(
        PartitionMap map, WorkDefinition? own, CancellationToken cancellationToken)
    {
        var all = await map.ReadAsync([.. map.Partitions], needsHistory: false, cancellationToken);
        // A build without the job expects the versions of all owners.
        List<string> versions = own?.Schedule?.Version is { } version
            ? [version]
            : [.. all.Select(each => each.State?.View.Record.OwnerVersion).OfType<string>().Distinct()];
        // Without its history, a record shows only the version that has succeeded last.
        var unclear = all.Where(each => !HasSucceeded(each.State)).Select(each => each.Partition);
        foreach (var round in unclear.Chunk(SampleSize))
        {
            var whole = await map.ReadAsync([.. round], needsHistory: true, cancellationToken);
            if (!whole.TrueForAll(each => HasSucceeded(each.State)))
                return false;
        }

        return true;

        bool HasSucceeded(JobState? state) =>
            state is not null && versions.TrueForAll(state.View.Record.Versions.Contains);
    }

    /// <summary>A service's record is current only after a failure.</summary>
    private static Task<List<(PartitionState Partition, JobState? State)>> ReadSampleAsync(
        PartitionMap map, bool isService, CancellationToken cancellationToken)
    {
        var sample = map.Partitions.Where(partition => !isService || partition.Status == PartitionStatus.Failed)
            .OrderBy(partition => partition.Status != PartitionStatus.Failed)
            .ThenBy(partition => partition.Status != PartitionStatus.Running)
            .ThenBy(partition => partition.IsPaused)
            .ThenBy(partition => partition.Owner is null)
            .Take(SampleSize)
            .Select(partition => partition.Key)
            .ToHashSet();
        return map.ReadStatesAsync(sample.Contains, cancellationToken);
    }

    private static JobState Combine(
        PartitionMap map, List<(PartitionState Partition, JobState State)> all, int sampled, bool isService)
    {
        var records = all.FindAll(each => !each.Partition.IsRemoved);
        var statuses = map.Partitions.ToDictionary(partition => partition.Key, partition => partition.Status);
        // A job's record is more recent than its owner's report.
        foreach (var (partition, state) in isService ? [] : records)
            statuses[partition.Key] = GetStatus(partition, state);

        var summary = new PartitionSummary
        {
            Count = statuses.Count,
            Running = statuses.Values.Count(status => status == PartitionStatus.Running),
            Failed = statuses.Values.Count(status => status == PartitionStatus.Failed),
            Paused = map.Partitions.Count(partition => partition.IsPaused),
            Unowned = map.Partitions.Count(partition => partition.Owner is null),
            Sampled = sampled,
        };
        var errors = records.Where(each => statuses[each.Partition.Key] == PartitionStatus.Failed)
            .Select(each => $"'{UntrustedText.Line(each.Partition.Key)}': {each.State.View.Outcomes.Error}");
        var states = records.ConvertAll(each => each.State);
        var latest = states.MaxBy(state => state.LastRun);
        var isDone = states.Count > 0 && states.TrueForAll(IsDone);
        return new()
        {
            Job = map.Service,
            Schedule = isService ? JobState.ServiceSchedule : latest?.Schedule ?? "",
            Status = summary switch
            {
                { Failed: > 0 } => LeaderJobStatus.Failed,
                { Running: > 0 } => LeaderJobStatus.Running,
                _ => isDone ? LeaderJobStatus.Done : LeaderJobStatus.Waiting,
            },
            Partitions = summary,
            LastError = errors.FirstOrDefault(),
            LastRun = latest?.LastRun,
            LastNode = latest?.LastNode,
            LastDurationMs = latest?.LastDurationMs,
            Runs = all.Sum(each => each.State.Runs),
            // No further success is expected of a key that has ended or is paused.
            LastSuccess = records.Where(each => !each.Partition.IsPaused && !HasEnded(each.State))
                .Min(each => each.State.LastSuccess),
            NextRun = states.Min(state => state.NextRun),
            UnfinishedRuns = MergeUnfinished(all.ConvertAll(each => each.State)),
            UnfinishedCount = all.Sum(each => each.State.UnfinishedCount),
            OwedCount = states.Sum(state => state.OwedCount),
        };
    }

    /// <summary>The status for display would be that of a pause.</summary>
    private static bool IsDone(JobState state) => state.View.Record.State?.Status == LeaderJobStatus.Done;

    private static bool HasEnded(JobState state) =>
        state.View.Record.State?.Plan is { Ends: not null, Scheduled: null };

    /// <summary>A retry names only a time, so each has one entry. A failure says more than another outcome.</summary>
    private static List<PastRun> MergeUnfinished(List<JobState> states) =>
    [
        .. states.SelectMany(state => state.UnfinishedRuns)
            .OrderBy(run => run.ScheduledTime)
            .ThenBy(run => !run.HasFailed)
            .DistinctBy(run => run.ScheduledTime)
            .TakeLast(UnfinishedRun.Kept),
    ];

    private static PartitionStatus GetStatus(PartitionState partition, JobState state)
    {
        if (WorkHealth.HasPartitionFailed(state.View.Outcomes) && !partition.IsPaused)
            return PartitionStatus.Failed;

        var isRunning = state.Status == LeaderJobStatus.Running && partition.Owner is not null;
        return isRunning ? PartitionStatus.Running : PartitionStatus.Owned;
    }
}
