namespace AspireElection.Jobs;

/// <summary>A version of a run-once job that an operator has canceled.</summary>
/// <param name="Version">The version.</param>
/// <param name="Request">The last run request that had started by then. A later one lifts the cancellation.</param>
internal sealed record CanceledVersion(string Version, long Request)
{
    private const int Kept = 10;

    public static bool Contains(IReadOnlyList<CanceledVersion>? versions, string? version) =>
        versions?.Any(canceled => canceled.Version == version) == true;

    public static IReadOnlyList<CanceledVersion> Add(IReadOnlyList<CanceledVersion>? versions, CanceledVersion added) =>
        [.. (versions ?? []).Where(other => other.Version != added.Version).Append(added).TakeLast(Kept)];

    /// <summary>Returns the stored versions that no request has lifted, or null if none was ever canceled.</summary>
    public static IReadOnlyList<CanceledVersion>? ListInEffect(IReadOnlyList<CanceledVersion>? stored, JobState? state)
    {
        var started = state?.RunRequest ?? 0;
        return stored?.Where(canceled => canceled?.Version is not null && canceled.Request >= started).ToList();
    }
}
