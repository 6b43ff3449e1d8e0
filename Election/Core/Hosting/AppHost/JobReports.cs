using AspireElection.Jobs;
using AspireElection.Migrations;
using AspireElection.Partitions;
using AspireElection.Stores;
using static System.FormattableString;

namespace AspireElection.Hosting;

/// <summary>The rows of an election's work.</summary>
/// <param name="Jobs">One report for each row.</param>
/// <param name="Foreign">The standings of the work that the replica's build lacks, from the stored facts.</param>
internal sealed record JobRows(List<JobReport> Jobs, List<JobStanding> Foreign);

/// <summary>Reads the work of an election, and describes it for the rows of the Aspire dashboard.</summary>
internal static class JobReports
{
    private const int MaxTextLength = 1024;

    public static string? Line(string? text) => UntrustedText.Line(text?.ReplaceLineEndings(" "), MaxTextLength);

    /// <summary>Only an observer lists work that its build lacks, which may otherwise have been removed.</summary>
    public static async Task<JobRows> ReadAsync(
        Candidate node, Workload work, CancellationToken cancellationToken)
    {
        var isObserver = node.Context.Node.IsObserver;
        var stored = await JobStateReader.ReadAsync(node.Store, node.Election, work.InitialStates, cancellationToken);
        var jobs = stored.Jobs
            .Where(job => work.Find(job.Job) is not null || (isObserver && job.Status != LeaderJobStatus.Removed))
            .ToList();
        var now = (work.Context?.Clock ?? node.Context.Clock).GetUtcNow();
        var foreign = jobs.Where(job => work.Find(job.Job) is null)
            .Select(job => WorkHealth.Assess(StoredFacts.Of(job, node.Leader, now)))
            .ToList();
        var reports = jobs.ConvertAll(Describe);
        foreach (var definition in work.Partitions?.Definitions ?? [])
        {
            var map = await node.GetPartitionsAsync(definition.Name, cancellationToken);
            var shown = map.Partitions.MaxBy(partition => partition.Status == PartitionStatus.Failed);
            var state = shown is null ? null : await map.GetJobStateAsync(shown, cancellationToken);
            var error = state?.View.Outcomes.Error;
            reports.Add(Describe(definition.Work, map, stored.Commands) with
            {
                LastRun = state?.LastRun,
                NextRun = definition.Work.IsService ? null : state?.NextRun,
                Error = shown?.Status == PartitionStatus.Failed ? Line($"'{shown.Key}':  {error}") : null,
            });
        }

        return new([.. reports.Take(WorkReport.MaxRows)], foreign);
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
            Detail = job switch
            {
                { Status: LeaderJobStatus.Skipped or LeaderJobStatus.Removed } => job.State.Split(": ", 2)[^1],
                { View.ReturnedAt: { } returnedAt } => Invariant($"ExecuteAsync returned at {returnedAt:u}"),
                { Status: LeaderJobStatus.Running } => null,
                { LastRuns: [.., { Outcome: PastRun.Canceled or PastRun.Missed } last] } => $"last run {last.Outcome}",
                _ => null,
            },
        };
    }

    private static JobReport Describe(WorkDefinition work, PartitionMap map, JobCommands stored)
    {
        var (running, failed) = (Count(PartitionStatus.Running), Count(PartitionStatus.Failed));
        var isPaused = stored.PauseOf(work.Name)?.IsPaused == true;
        var isDisabled = stored.DisablingOf(work.Name) is { IsPaused: true };
        var status = OverallStatus();
        var commands = CommandsFor(status, work.IsService, isPaused, map.MayHaveActiveRun);
        var owners = map.Partitions.Select(p => p.Owner?.NodeId).OfType<string>().Distinct().Order().ToList();
        return new(work.Name, $"{status}", work.IsService ? "while owned" : work.ScheduleText, commands)
        {
            IsService = work.IsService,
            Node = owners.Count == 0 ? null : Line(string.Join(", ", owners)),
            // The number of a job's running partitions changes with every run.
            Detail = work.IsService
                ? Invariant($"{map.Partitions.Count} partitions, {running} running, {failed} failed")
                : Invariant($"{map.Partitions.Count} partitions, {failed} failed"),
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
