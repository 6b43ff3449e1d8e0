using AspireElection.Stores;

namespace AspireElection.Jobs;

/// <summary>
/// A job's backlog under a separate key, which only earlier releases fill. It applies only if the plan has no backlog.
/// </summary>
/// <param name="Term">The last term that changed the backlog.</param>
/// <param name="Backlog">The backlog.</param>
/// <param name="Shown">How many of its latest occurrences the <see cref="UnfinishedList"/> had.</param>
internal sealed record BacklogCopy(long Term, Backlog Backlog, int Shown)
{
    public const string KeySuffix = "/backlog";

    /// <summary>Every release reads this value as a missing copy. A ledger cannot delete a key.</summary>
    public const string Cleared = "null";

    /// <summary>Returns null if the stored copy is missing, cleared or corrupt.</summary>
    public static BacklogCopy? FromJson(string? json) =>
        (json is null ? null : UntrustedJson.Parse(json, RunRecordsJson.Default.BacklogCopy)) is { Backlog: { } } copy
            ? copy with { Shown = Math.Clamp(copy.Shown, 0, UnfinishedRun.Kept) }
            : null;
}
