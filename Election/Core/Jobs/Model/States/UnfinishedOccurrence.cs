namespace AspireElection.Jobs;

/// <summary>An occurrence of a cron job, or of one of its partitions, that has not succeeded.</summary>
public sealed record UnfinishedOccurrence
{
    /// <summary>Gets the key of the partition, such as a tenant, or null if the job is not partitioned.</summary>
    public string? Key { get; init; }

    /// <summary>Gets the occurrence, with the offset of the time zone in which it was due.</summary>
    public required DateTimeOffset ScheduledTime { get; init; }

    /// <summary>Gets <c>failed</c>, <c>interrupted</c>, <c>canceled</c> or <c>missed</c>.</summary>
    public required string Outcome { get; init; }

    /// <summary>Gets the number of attempts that have started.</summary>
    public int Attempts { get; init; }

    /// <summary>Gets the beginning of the last error, if it is among <see cref="JobState.UnfinishedRuns"/>.</summary>
    public string? Error { get; init; }

    /// <summary>Gets a value indicating whether it runs by itself. Otherwise, retry or dismiss it.</summary>
    public bool IsOwed { get; init; }

    /// <summary>Gets a value indicating whether the key source has removed its key, so that it cannot run.</summary>
    public bool IsKeyRemoved { get; init; }

    /// <summary>
    /// Gets a value indicating whether it is before its key's beginning or not before its end, so that it cannot run.
    /// </summary>
    public bool IsOutsideKeyTimes { get; init; }

    /// <summary>
    /// Gets the first time of a span, or null. A job or partition with more than 64 separate ranges of unfinished runs
    /// keeps its oldest as a span that ends at <see cref="ScheduledTime"/>. A span can be dismissed, but not retried.
    /// </summary>
    public DateTimeOffset? SpanStart { get; init; }

    /// <summary>Gets the number of occurrences, which is 1 except for a span.</summary>
    public long Count { get; init; } = 1;
}
