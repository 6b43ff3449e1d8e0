using static System.FormattableString;

namespace AspireElection.Jobs;

/// <summary>
/// The names by which a <see cref="CancelCommand"/> refers to runs. Partitions that run for the same time or request
/// have the same ID.
/// </summary>
internal static class RunIds
{
    private const string RetryPrefix = "retry-";
    private const string BackfillPrefix = "backfill-";

    public static string OfDueTime(DateTimeOffset time) => Invariant($"due-{time.UtcTicks}");

    /// <summary>The time alone is not unique, because a test's clock may not advance.</summary>
    public static string OfVersion(string version, DateTimeOffset time, long lastRequest) =>
        $"{OfDueTime(time)}-{OfQueuedVersion(version, lastRequest)}";

    /// <summary>Names the run of a version before the leader has recorded its time.</summary>
    public static string OfQueuedVersion(string version, long lastRequest) =>
        Invariant($"{lastRequest}-{RunRequest.Hash(version)}");

    /// <summary>Returns the name that the run of a version had while it was queued. Other runs have only one.</summary>
    public static string WhileQueued(string run) => run.Split('-', 3) is ["due", _, var queued] ? queued : run;

    /// <summary>Names all owed occurrences of a partition, or of the leader.</summary>
    public static string OfOwed(string? key) => $"owed-{key}";

    public static string OfRequest(long request) => Invariant($"request-{request}");

    public static string OfKeyRequest(long request) => Invariant($"key-{request}");

    public static string OfLocalRequest(long term, int startedRuns) => Invariant($"local-{term}-{startedRuns}");

    public static string OfRetry(long id, bool isBackfill) =>
        Invariant($"{(isBackfill ? BackfillPrefix : RetryPrefix)}{id}");

    public static string OfRetry(RunRequest retry) => OfRetry(retry.Id, retry.IsBackfill);

    public static bool IsBackfill(string? run) => run?.StartsWith(BackfillPrefix, StringComparison.Ordinal) == true;

    /// <summary>Names the report of a failure that a closed run has left, instead of the run itself.</summary>
    public static string OfReport(string? run) => $"report-{run}";

    /// <summary>Returns the ID of the retry or backfill in a run's ID, or 0 if neither has started the run.</summary>
    public static long ParseRetry(string? run)
    {
        var prefix = IsBackfill(run) ? BackfillPrefix : RetryPrefix;
        if (run is null || !run.StartsWith(prefix, StringComparison.Ordinal))
            return 0;

        return JobCommands.ParseId(run[prefix.Length..]) ?? 0;
    }
}
