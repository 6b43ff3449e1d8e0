using System.Collections.Concurrent;
using AspireElection.Jobs;
using AspireElection.Migrations;
using AspireElection.Partitions;
using AspireElection.Stores;
using static System.FormattableString;

namespace AspireElection.Hosting;

/// <summary>The rows of an election's work.</summary>
/// <param name="Jobs">One report for each row.</param>
/// <param name="Stored">The standings that the replica lacks, because they follow from the stored facts.</param>
internal sealed record JobRows(List<JobReport> Jobs, List<JobStanding> Stored);

/// <summary>Reads the work of an election, and describes it for the rows of the Aspire dashboard.</summary>
internal sealed class JobReports(Candidate node)
{
    private const int MaxTextLength = 1024;

    private readonly ConcurrentDictionary<string, PartitionScanner> _scanners = [];
    private readonly ConcurrentDictionary<string, PartitionReader> _readers = [];

    public static string? Line(string? text) => UntrustedText.Line(text?.ReplaceLineEndings(" "), MaxTextLength);

    /// <summary>Only an observer lists work that its build lacks, which may otherwise have been removed.</summary>
    public async Task<JobRows> ReadAsync(Workload work, CancellationToken cancellationToken)
    {
        var isObserver = node.Context.Node.IsObserver;
        var stored = await JobStateReader.ReadAsync(node.Store, node.Election, work.InitialStates, cancellationToken);
        var jobs = stored.Jobs
            .Where(job => work.Find(job.Job) is not null || (isObserver && job.Status != LeaderJobStatus.Removed))
            .ToList();
        var now = (work.Context?.Clock ?? node.Context.Clock).GetUtcNow();
        var standings = jobs.Where(job => work.Find(job.Job) is null)
            .Select(job => WorkHealth.Assess(StoredFacts.Of(job, node.Leader, now)))
            .ToList();
        var reports = jobs.ConvertAll(job => Describe(job.WithOwedAt(now)));

        var own = work.Partitions?.Definitions.ToDictionary(each => each.Name, each => each.Work) ?? [];
        var foreign = isObserver ? stored.Commands.Partitioned.Except(jobs.Select(job => job.Job)) : [];
        foreach (var name in own.Keys.Union(foreign).Take(WorkReport.MaxRows))
        {
            var definition = own.GetValueOrDefault(name);
            var map = definition is null
                ? await ReadForeignMapAsync(name, stored.Commands, cancellationToken)
                : await node.GetPartitionsAsync(name, cancellationToken);
            if (map is null)
                continue;

            var (report, runs) = await ReadPartitionsAsync(map, definition, stored.Commands, cancellationToken);
            reports.Add(report);
            standings.Add(WorkHealth.Assess(StoredFacts.OfUnowned(map, runs, now)));
        }

        return new([.. reports.Take(WorkReport.MaxRows)], standings);
    }

    /// <summary>Returns null if the workers' build no longer has the work. That is unknown while none runs.</summary>
    private async Task<PartitionMap?> ReadForeignMapAsync(
        string name, JobCommands commands, CancellationToken cancellationToken)
    {
        var reader = _readers.GetOrAdd(name, _ => new(node.Store, node.Election, name, node.Context.Clock));
        var map = await reader.ReadAsync(commands, cancellationToken);
        var hasWorkers = node.Leader is not null || node.Snapshot().Members.Any(each => each.Role != Role.Observer);
        return map.Nodes.Count == 0 && hasWorkers ? null : map;
    }

    private async Task<(JobReport Report, OutstandingRuns Runs)> ReadPartitionsAsync(
        PartitionMap map, WorkDefinition? own, JobCommands commands, CancellationToken cancellationToken)
    {
        var isService = own?.IsService ?? commands.IsPartitionedService(map.Service) == true;
        var shown = map.Partitions.MaxBy(each =>
            (each.Status == PartitionStatus.Failed, !each.IsPaused, each.Owner is not null));
        var state = shown is null ? null : await map.GetJobStateAsync(shown, cancellationToken);
        var scanner = _scanners.GetOrAdd(map.Service, _ => new(node.Context.Clock));
        var runs = isService || map.Records is null
            ? OutstandingRuns.None
            : await scanner.ReadNextAsync(map, state, cancellationToken);

        var error = state?.View.Outcomes.Error;
        var report = Describe(map, isService, runs, commands) with
        {
            Schedule = isService ? "while owned" : map.DescribeSchedule(own?.ScheduleText ?? state?.Schedule ?? ""),
            LastRun = state?.LastRun,
            NextRun = isService ? null : runs.FindNextRun(map, state),
            Error = shown?.Status == PartitionStatus.Failed ? Line($"'{shown.Key}':  {error}") : null,
        };
        return (report, runs);
    }

    private static JobReport Describe(JobState job)
    {
        var isService = job.Schedule == JobState.ServiceSchedule;
        var commands = job.Job == MigrationJob.JobName ? [AppHostProtocol.Run]
            : CommandsFor(job.Status, isService, job.IsPaused, ObservedJob.OffersCancel(job));
        return new(job.Job, $"{job.Status}", job.Schedule, commands)
        {
            IsService = isService,
            Node = job.LastNode,
            LastRun = job.LastRun,
            NextRun = job.NextRun,
            Error = Line(job.LastError),
            Detail = AppendCounts(ExplainStatus(job), job.UnfinishedCount, job.OwedCount),
        };
    }

    private static string? ExplainStatus(JobState job) => job switch
    {
        { Status: LeaderJobStatus.Skipped or LeaderJobStatus.Removed } => job.State.Split(": ", 2)[^1],
        { View.ReturnedAt: { } returnedAt } => Invariant($"ExecuteAsync returned at {returnedAt:u}"),
        { Status: LeaderJobStatus.Running } => null,
        { LastRuns: [.., { Outcome: PastRun.Canceled or PastRun.Missed } last] } => $"last run {last.Outcome}",
        _ => null,
    };

    private static string? AppendCounts(string? detail, long unfinished, long owed)
    {
        string?[] parts = [detail, Count(unfinished, "unfinished"), Count(owed, "owed")];
        return string.Join(", ", parts.OfType<string>()) is { Length: > 0 } text ? text : null;

        static string? Count(long runs, string kind) =>
            runs == 0 ? null : Invariant($"{runs} {kind} {(runs == 1 ? "run" : "runs")}");
    }

    private static JobReport Describe(PartitionMap map, bool isService, OutstandingRuns runs, JobCommands stored)
    {
        var (running, failed) = (Count(PartitionStatus.Running), Count(PartitionStatus.Failed));
        var paused = map.Partitions.Count(partition => partition.IsPaused);
        var isPaused = stored.PauseOf(map.Service)?.IsPaused == true;
        var isDisabled = stored.DisablingOf(map.Service) is { IsPaused: true };
        var status = OverallStatus();
        var commands = CommandsFor(status, isService, isPaused, map.MayHaveActiveRun);
        var owners = map.Partitions.Select(p => p.Owner?.NodeId).OfType<string>().Distinct().Order().ToList();
        // The number of a job's running partitions changes with every run.
        var counts = Invariant($"{map.Partitions.Count} partitions") +
            (isService ? Invariant($", {running} running") : "") +
            (failed > 0 ? Invariant($", {failed} failed") : "") +
            (paused > 0 ? Invariant($", {paused} paused") : "");
        return new(map.Service, $"{status}", Schedule: "", commands)
        {
            IsService = isService,
            Node = owners.Count == 0 ? null : Line(string.Join(", ", owners)),
            Detail = AppendCounts(counts, runs.Unfinished, runs.Owed),
        };

        int Count(PartitionStatus wanted) => map.Partitions.Count(partition => partition.Status == wanted);

        LeaderJobStatus OverallStatus()
        {
            if (isDisabled)
                return LeaderJobStatus.Disabled;
            if (failed > 0)
                return LeaderJobStatus.Failed;
            if (running > 0)
                return LeaderJobStatus.Running;
            return isPaused ? LeaderJobStatus.Paused : LeaderJobStatus.Waiting;
        }
    }

    private static List<string> CommandsFor(LeaderJobStatus status, bool isService, bool isPaused, bool canCancel)
    {
        var isEnabled = status is not (LeaderJobStatus.Disabled or LeaderJobStatus.Removed);
        var isServiceThatCannotStart = isService && (isPaused || status == LeaderJobStatus.Running);
        List<string> commands = [];
        if (isEnabled && !isServiceThatCannotStart)
            commands.Add(AppHostProtocol.Run);

        if (isPaused)
            commands.Add(AppHostProtocol.Resume);
        else if (isEnabled)
            commands.Add(AppHostProtocol.Pause);

        if (canCancel && !isService)
            commands.Add(AppHostProtocol.Cancel);
        return commands;
    }
}
