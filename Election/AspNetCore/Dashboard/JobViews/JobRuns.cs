using System.ComponentModel;
using AspireElection.Dashboard.Partitioning;
using AspireElection.Jobs;
using AspireElection.Partitions;

namespace AspireElection.Dashboard.JobViews;

/// <summary>The runs on a job's page, newest first.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record JobRuns(IReadOnlyList<RunRow> Unfinished, IReadOnlyList<RunRow> Recent)
{
    internal const int MaxFailures = 20;

    /// <summary>Bounds the list, because each partition can have different unfinished times.</summary>
    private const int MaxTimes = 100;

    public static JobRuns None { get; } = new([], []);

    /// <summary>The number of all unfinished runs. Each partition has its own for a time.</summary>
    public long UnfinishedCount { get; private init; }

    internal OwedRuns Owed { get; private init; } = OwedRuns.None;

    /// <summary>The number of earlier unfinished runs that are not in the rows.</summary>
    public long OmittedCount => UnfinishedCount -
        Unfinished.Sum(row => (long)Math.Max(row.PartitionCount, 1) * Math.Max(row.Run.MissedCount, 1));

    /// <summary>Why the runs cannot be read, or null.</summary>
    public string? Error { get; init; }

    /// <summary>The first few failed partitions.</summary>
    public IReadOnlyList<PartitionFailure> Failures { get; private init; } = [];

    internal static JobRuns Of(JobState job) => new(
        [.. job.UnfinishedRuns.Reverse().Select(run => RunRow.Of(job, run))],
        [.. job.LastRuns.Reverse().Select(run => RunRow.Of(job, run))])
    {
        UnfinishedCount = job.UnfinishedCount,
        Owed = OwedRuns.Of([(null, job)]),
    };

    /// <summary>Groups the unfinished runs of all partitions by their scheduled time.</summary>
    internal static JobRuns Of(List<(PartitionState Partition, JobState? State)> partitions)
    {
        var times = ListRuns(partitions, state => state.UnfinishedRuns)
            .GroupBy(each => each.Run.ScheduledTime)
            .OrderByDescending(time => time.Key)
            .ToList();
        var recent = ListRuns(partitions, state => state.LastRuns)
            .OrderByDescending(each => each.Run.Started)
            .Take(PastRun.Kept);
        var recorded = partitions.Where(each => each.State is not null)
            .Select(each => ((string?)(each.Partition.Key + MarkOf(each.Partition)), each.State!));
        var failures = partitions.Where(each => each.Partition.Status == PartitionStatus.Failed).Take(MaxFailures);
        return new([.. times.Take(MaxTimes).Select(time => Merge([.. time]))], [.. recent.Select(run => Merge([run]))])
        {
            UnfinishedCount = partitions.Sum(each => each.State?.UnfinishedCount ?? 0),
            Owed = OwedRuns.Of([.. recorded]),
            Failures = [.. failures.Select(each => PartitionFailure.Of(each.Partition, each.State))],
        };
    }

    private static IEnumerable<PartitionRun> ListRuns(
        List<(PartitionState Partition, JobState? State)> partitions, Func<JobState, IReadOnlyList<PastRun>> runsOf) =>
        from each in partitions
        where each.State is not null
        from run in runsOf(each.State!)
        select new PartitionRun(each.Partition, each.State!, run);

    /// <summary>The row has the details of its first key, which is one with an error if there is any.</summary>
    private static RunRow Merge(List<PartitionRun> runs)
    {
        var first = runs.OrderBy(each => each.Run.Error is null).Take(RunRow.MaxKeys).ToList();
        var rows = first.ConvertAll(each => RunRow.Of(each.State, each.Run));
        return rows[0] with
        {
            Keys = first.ConvertAll(DescribeKey),
            OtherZones = [.. rows.Select(row => row.Zone).DistinctBy(zone => zone.Id).Skip(1)],
            PartitionCount = runs.Count,
            Outcomes = [.. runs.CountBy(each => each.Run.Outcome)],
        };
    }

    /// <summary>Returns the key, with the reason for which a retry for all keys would not run it.</summary>
    private static string DescribeKey(PartitionRun run)
    {
        var job = ObservedJob.Of(run.State, default);
        var isOutside = run.Run.ScheduledTime is { } time && !job.KeyTimes.Contains(time) &&
            job.FindUnfinished(time) is not null;
        var mark = isOutside && !run.Partition.IsRemoved ? " (outside its times)" : MarkOf(run.Partition);
        return PartitionText.Key(run.Partition, RunRow.MaxKeyLength) + mark;
    }

    private static string MarkOf(PartitionState partition) => partition switch
    {
        { IsRemoved: true } => " (removed)",
        { IsPaused: true } => " (paused)",
        _ => "",
    };

    private sealed record PartitionRun(PartitionState Partition, JobState State, PastRun Run);
}
