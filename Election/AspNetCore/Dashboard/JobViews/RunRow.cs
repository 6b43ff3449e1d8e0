using System.ComponentModel;
using AspireElection.Jobs;

namespace AspireElection.Dashboard.JobViews;

/// <summary>One run on a job's page, or the unfinished runs of several partitions for one time.</summary>
/// <param name="Run">The run of the job, or that of the first key.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RunRow(PastRun Run)
{
    internal const int MaxKeys = 5;
    internal const int MaxKeyLength = 40;

    /// <summary>The first keys, for display. Empty if the job is not partitioned.</summary>
    public IReadOnlyList<string> Keys { get; init; } = [];

    public int PartitionCount { get; init; }

    /// <summary>The number of partitions with each outcome.</summary>
    public IReadOnlyList<KeyValuePair<string, int>> Outcomes { get; init; } = [];

    /// <summary>The number of attempts that have started. A stored run may have only its retries.</summary>
    public long Attempts => Run switch
    {
        { Attempts: > 0 } => Run.Attempts,
        { Outcome: PastRun.Missed or PastRun.GivenUp } or { Outcome: PastRun.Canceled, ScheduledTime: not null } => 0,
        _ => Run.Retries + 1L,
    };

    /// <summary>Whether the start and duration are an attempt's, rather than those of the record of a miss.</summary>
    public bool HasTimes => Attempts > 0 && Run.Outcome != PastRun.Missed;

    /// <summary>Whether the occurrence gets another attempt by itself, although a later one has come due.</summary>
    public bool IsOwed { get; private init; }

    internal ErrorSite? Site { get; private init; }

    /// <summary>The time zone in which the run was due.</summary>
    internal TimeZoneInfo Zone { get; private init; } = TimeZoneInfo.Utc;

    /// <summary>The other zones in which the row's first keys were due at the same time.</summary>
    internal IReadOnlyList<TimeZoneInfo> OtherZones { get; init; } = [];

    internal static RunRow Of(JobState job, PastRun run) => new(run)
    {
        Zone = new OccurrenceZones(job.View.Record).Of(run.ScheduledTime ?? run.Started),
        Site = job.View.FindSite(run),
        IsOwed = run.ScheduledTime is { } time && job.View.Record.Backlog is { IsRemoved: false } backlog &&
            backlog.Owed.Contains(time),
    };
}
