using static System.FormattableString;

namespace AspireElection.Jobs;

/// <summary>
/// The names by which a <see cref="CancelCommand"/> refers to runs. Partitions that run for the same time or request
/// have the same ID.
/// </summary>
internal static class RunIds
{
    private const string RetryPrefix = "retry-";

    public static string OfDueTime(DateTimeOffset time) => Invariant($"due-{time.UtcTicks}");

    /// <summary>The time alone is not unique, because a test's clock may not advance.</summary>
    public static string OfVersion(string version, DateTimeOffset time, long lastRequest) =>
        Invariant($"{OfDueTime(time)}-{lastRequest}-{RunRequest.Hash(version)}");

    public static string OfRequest(long request) => Invariant($"request-{request}");

    public static string OfKeyRequest(long request) => Invariant($"key-{request}");

    public static string OfLocalRequest(long term, int startedRuns) => Invariant($"local-{term}-{startedRuns}");

    public static string OfRetry(long retry) => Invariant($"{RetryPrefix}{retry}");

    /// <summary>Names the report of a failure that a closed run has left, instead of the run itself.</summary>
    public static string OfReport(string? run) => $"report-{run}";

    /// <summary>Returns the ID of the retry command in a run's ID, or 0 if the run was not started by one.</summary>
    public static long ParseRetry(string? run) => run?.StartsWith(RetryPrefix, StringComparison.Ordinal) == true
        ? JobCommands.ParseId(run[RetryPrefix.Length..]) ?? 0
        : 0;
}
