using System.ComponentModel;
using AspireElection.Dashboard.JobViews;
using AspireElection.Jobs;
using AspireElection.Partitions;

namespace AspireElection.Dashboard.Partitioning;

/// <summary>The latest known state of one partitioned service or job.</summary>
/// <param name="Name">The name of the service or job.</param>
/// <param name="IsService">True for a service, and false for a job.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PartitionedSnapshot(string Name, bool IsService)
{
    /// <summary>The last map that was read, or null if no read has succeeded.</summary>
    public PartitionMap? Map { get; init; }

    public DateTimeOffset ReadAt { get; init; }

    /// <summary>Why the last read failed, or null if it succeeded.</summary>
    public string? Error { get; init; }

    /// <summary>The first few failed partitions.</summary>
    public IReadOnlyList<PartitionFailure> Failures { get; init; } = [];

    /// <summary>The state of one partition of a job, for the schedule and the next run, which the map lacks.</summary>
    internal JobState? Sample { get; init; }

    /// <summary>The runs that the partitions of a job have left to do.</summary>
    internal OutstandingRuns Outstanding { get; init; } = OutstandingRuns.None;

    /// <summary>Whether no node reports for the service, usually because the current build does not have it.</summary>
    public bool IsRetired => Map is { Nodes.Count: 0 };

    public bool NeedsAttention => Standing is { Problems.Count: > 0 };

    /// <summary>The verdict on the stored map, or null if that is outdated or retired.</summary>
    internal JobStanding? Standing =>
        Error is null && !IsRetired && Map is not null ? WorkHealth.Assess(StoredFacts.Of(Map, IsService)) : null;

    /// <summary>Returns for how long a partition without an owner has been overdue, or null.</summary>
    internal TimeSpan? FindOverdue(DateTimeOffset now)
    {
        var overdue = Map is null ? null : WorkHealth.Assess(StoredFacts.OfUnowned(Map, Outstanding, now)).Overdue;
        return overdue > TimeSpan.Zero ? overdue : null;
    }

    /// <summary>Returns the error of a partition if it is among <see cref="Failures"/>, and otherwise null.</summary>
    internal JobFailure? FailureOf(PartitionState partition) =>
        Failures.FirstOrDefault(failure => failure.Partition == partition)?.Details;
}

/// <summary>A failed partition and its error, which is null if it was not recorded or could not be read.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PartitionFailure(PartitionState Partition, string? Error)
{
    internal const string NoError = "The error is not available.";

    internal JobFailure? Details { get; private init; }

    internal static PartitionFailure Of(PartitionState partition, JobState? state)
    {
        var details = JobFailure.Of(state);
        return new(partition, details?.Message) { Details = details };
    }
}
