using AspireElection.Jobs;

namespace AspireElection.Tests.Jobs.Audit;

/// <summary>The settings with which a job is deployed.</summary>
internal sealed record JobBuild(AuditedSchedule Schedule, bool Owes, bool IsEnabled = true)
{
    public JobSchedule ToJobSchedule()
    {
        var schedule = Schedule.Zone == "UTC"
            ? JobSchedule.Cron(Schedule.Expression)
            : JobSchedule.Cron(Schedule.Expression, Schedule.Zone);
        return Owes ? schedule.RunEveryOccurrence() : schedule;
    }

    public override string ToString() =>
        $"{Schedule} {(Owes ? "with" : "without")} RunEveryOccurrence{(IsEnabled ? "" : ", disabled")}";
}

internal enum AttemptOutcome
{
    Unknown,
    Succeeded,
    Skipped,
    Failed,
    Interrupted,
}

/// <summary>One call of the job's function. It is extra if an operator has requested it beside the schedule.</summary>
internal sealed record Attempt(string Key, DateTimeOffset Occurrence, bool IsExtra, DateTimeOffset Start)
{
    public const string SkipReason = "The tenant has no orders.";

    public AttemptOutcome Outcome { get; set; }

    public DateTimeOffset End { get; set; } = Period.Never;

    public bool HasFinished => Outcome is AttemptOutcome.Succeeded or AttemptOutcome.Skipped;
}

internal enum CommandKind
{
    Retry,
    Dismiss,
    RunNow,
}

/// <summary>An operator's command for one occurrence of one key or, without those, for all.</summary>
internal sealed record OperatorCommand(CommandKind Kind, DateTimeOffset At, string? Key, DateTimeOffset? Occurrence)
{
    public bool Covers(string key, DateTimeOffset occurrence) =>
        (Key ?? key) == key && (Occurrence ?? occurrence) == occurrence;
}

/// <summary>What the public API returns for a job: its unfinished runs, and the history of each key.</summary>
internal sealed record JobReading(
    IReadOnlyList<UnfinishedOccurrence> Unfinished, IReadOnlyDictionary<string, IReadOnlyList<PastRun>> LastRuns)
{
    public static async Task<JobReading> ReadAsync(ILeaderElection election, AuditTrail trail)
    {
        var unfinished = await election.GetUnfinishedRunsAsync(trail.Job).ToListAsync();
        Dictionary<string, IReadOnlyList<PastRun>> lastRuns = [];
        if (trail.IsPartitioned)
        {
            var map = await election.GetPartitionsAsync(trail.Job);
            foreach (var partition in map.Partitions)
                lastRuns[partition.Key] = (await map.GetJobStateAsync(partition))?.LastRuns ?? [];
        }
        else
        {
            var jobs = await election.GetJobsAsync();
            lastRuns[AuditTrail.LeaderKey] = jobs.Single(job => job.Job == trail.Job).LastRuns;
        }

        return new(unfinished, lastRuns);
    }
}
