using System.ComponentModel;
using AspireElection.Dashboard.Commands;
using AspireElection.Dashboard.Formatting;
using AspireElection.Dashboard.Partitioning;
using AspireElection.Dashboard.Watching;
using AspireElection.Jobs;
using AspireElection.Partitions;

namespace AspireElection.Dashboard.JobViews;

/// <summary>One job, service or set of partitions, as the jobs table and its own page show it.</summary>
/// <param name="Election">The name of the election.</param>
/// <param name="State">The job's state. For partitioned work, it summarizes the partitions.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record JobLine(string Election, JobState State)
{
    public string Name => State.Job;

    public string Link => PageLinks.Job(Election, Name);

    /// <summary>The partitions, or null if the work is not partitioned or they have not been read.</summary>
    public PartitionMap? Map { get; private init; }

    public bool IsPartitioned { get; private init; }

    public bool IsService => State.Schedule == JobState.ServiceSchedule;

    /// <summary>The schedule, for display. That of a partitioned job is unknown until one has recorded it.</summary>
    public string Schedule => IsPartitioned && IsService ? "while owned" : JobText.Schedule(State.Schedule);

    /// <summary>The zone of a cron schedule. Null if there is none, it is unknown, or the keys have zones.</summary>
    public TimeZoneInfo? Zone { get; } = JobSchedule.ParseCron(State.Schedule)?.Zone;

    /// <summary>For how long the job has been overdue, or null.</summary>
    public TimeSpan? Overdue { get; private init; }

    /// <summary>Whether the work has failed or has another problem. Such a line is never collapsed.</summary>
    public bool NeedsAttention { get; private init; }

    /// <summary>Whether it is a cron job of which any key has a time zone.</summary>
    internal bool HasKeyZones { get; private init; }

    /// <summary>Whether a pause holds the work back. That of a removed job has no effect.</summary>
    internal bool IsPaused => State.IsPaused && State.Status != LeaderJobStatus.Removed;

    /// <summary>The number of unfinished runs, which for a partitioned job is the sum over its partitions.</summary>
    internal long Unfinished { get; private init; } = State.UnfinishedCount;

    /// <inheritdoc cref="JobState.OwedCount"/>
    internal long Owed { get; private init; } = State.OwedCount;

    /// <summary>Whether any node is running that could do the work.</summary>
    internal bool HasCandidates { get; private init; } = true;

    /// <summary>Whether the last read of the partitions has failed, so that the state may be out of date.</summary>
    internal bool IsUnreadable { get; private init; }

    /// <summary>The current failure of the job or of its first failed partition, or null.</summary>
    internal JobFailure? Failure { get; private init; }

    /// <summary>Lists all work of an election by name.</summary>
    internal static List<JobLine> AllOf(MonitorSnapshot snapshot, DateTimeOffset now)
    {
        var hasCandidates = HasAnyCandidate(snapshot, now);
        var reported = StatusSummary.GetReports(snapshot, now).Select(report => report.Job).ToHashSet();
        var partitioned = snapshot.Partitioned.Where(IsListed).Select(work => Of(snapshot, work, now));
        var recorded = snapshot.Jobs.Select(job => Of(snapshot, job, now));
        // A node can report a job that no leader has recorded.
        var unrecorded = reported.Select(job => new JobLine(snapshot.Election, new() { Job = job, Schedule = "" }));
        // A job that has become partitioned still has its old record.
        return
        [
            .. partitioned.Concat(recorded).Concat(unrecorded).DistinctBy(line => line.Name)
                .Select(line => reported.Contains(line.Name) ? line with { NeedsAttention = true } : line)
                .OrderBy(line => line.Name, StringComparer.Ordinal),
        ];

        // While all workers are stopped, no node reports for any work, and what it owes must stay visible.
        bool IsListed(PartitionedSnapshot work) => !work.IsRetired || (!hasCandidates &&
            !snapshot.Jobs.Any(job => job.Job == work.Name && job.Status != LeaderJobStatus.Removed));
    }

    /// <summary>Returns null if the election has no such work.</summary>
    internal static JobLine? Find(MonitorSnapshot snapshot, string? name, DateTimeOffset now)
    {
        if (AllOf(snapshot, now).Find(line => line.Name == name) is { } listed)
            return listed;

        // A worker that is starting is a member before it reports for its partitions.
        return snapshot.Partitioned.FirstOrDefault(work => work.Name == name) is { } idle
            ? Of(snapshot, idle, now)
            : null;
    }

    /// <summary>Returns the key of the partition that a form or a link identifies, or null.</summary>
    internal string? FindKey(string? id) =>
        Map?.ListWithRemoved().Find(partition => CommandSubmission.IdOf(Name, partition.Key) == id)?.Key;

    /// <summary>Takes the counts from the runs that a page shows, which were read at another time.</summary>
    internal JobLine WithCountsOf(JobRuns runs) => IsPartitioned && !IsService && runs.Error is null
        ? this with { Unfinished = runs.UnfinishedCount, Owed = runs.Owed.Count }
        : this;

    private static bool HasAnyCandidate(MonitorSnapshot snapshot, DateTimeOffset now) => snapshot.Leader is not null ||
        snapshot.Members.Any(member => member.Role != Role.Observer && !snapshot.IsUnresponsive(member, now));

    private static JobLine Of(MonitorSnapshot snapshot, JobState job, DateTimeOffset now)
    {
        var standing = snapshot.Assess(job, now);
        var failure = JobFailure.Of(job);
        var isActive = job.Status is not (LeaderJobStatus.Removed or LeaderJobStatus.Disabled);
        var hasFailed = job.Status == LeaderJobStatus.Failed || (failure is not null && isActive);
        return new(snapshot.Election, job.WithOwedAt(now))
        {
            Overdue = standing.Overdue > TimeSpan.Zero ? standing.Overdue : null,
            NeedsAttention = hasFailed || standing.Problems.Count > 0,
            Failure = failure,
            HasCandidates = HasAnyCandidate(snapshot, now),
        };
    }

    private static JobLine Of(MonitorSnapshot snapshot, PartitionedSnapshot work, DateTimeOffset now)
    {
        var state = Summarize(work);
        var hasCandidates = HasAnyCandidate(snapshot, now);
        // Nothing is expected of work that the running workers no longer have.
        var overdue = work.IsRetired && hasCandidates ? null : work.FindOverdue(now);
        return new(snapshot.Election, state)
        {
            IsPartitioned = true,
            Map = work.Map,
            HasKeyZones = state.HasCronSchedule && work.Map is { HasTimeZones: true },
            Unfinished = work.Outstanding.Unfinished,
            Owed = work.Outstanding.Owed,
            Overdue = overdue,
            HasCandidates = hasCandidates,
            IsUnreadable = work.Error is not null,
            NeedsAttention = work.NeedsAttention || state.Status == LeaderJobStatus.Failed || overdue is not null,
            Failure = work.Failures.Select(failed => failed.Details).FirstOrDefault(details => details is not null),
        };
    }

    private static JobState Summarize(PartitionedSnapshot work)
    {
        var statuses = work.Map?.Partitions.Select(partition => partition.Status).ToHashSet() ?? [];
        var status = statuses.Contains(PartitionStatus.Running) ? LeaderJobStatus.Running : LeaderJobStatus.Waiting;
        var schedule = work.Sample?.Schedule ?? "";
        var state = new JobState
        {
            Job = work.Name,
            Schedule = work.IsService ? JobState.ServiceSchedule : work.Map?.DescribeSchedule(schedule) ?? schedule,
            Status = statuses.Contains(PartitionStatus.Failed) ? LeaderJobStatus.Failed : status,
            NextRun = work.Map is null ? null : work.Outstanding.FindNextRun(work.Map, work.Sample),
            View = JobView.None with { Pause = work.Map?.Pause },
        };
        return state.WithControl(work.Map?.IsPaused == true, work.Map?.IsDisabled == true);
    }
}
