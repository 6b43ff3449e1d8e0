using System.Text.Json;
using AspireElection.Stores;

namespace AspireElection.Jobs;

/// <summary>A job's backlog under a key that a leader of <c>f21f3b22</c> leaves alone, unlike the plan.</summary>
/// <param name="Term">The last term that changed the backlog.</param>
/// <param name="Backlog">The backlog.</param>
/// <param name="Shown">How many of its latest occurrences the <see cref="UnfinishedList"/> had.</param>
internal sealed record BacklogCopy(long Term, Backlog Backlog, int Shown)
{
    public const string KeySuffix = "/backlog";

    /// <summary>Returns null if the stored copy is missing or corrupt.</summary>
    public static BacklogCopy? FromJson(string? json) =>
        (json is null ? null : UntrustedJson.Parse(json, RunRecordsJson.Default.BacklogCopy)) is { Backlog: { } } copy
            ? copy with { Shown = Math.Clamp(copy.Shown, 0, UnfinishedRun.Kept) }
            : null;

    public string ToJson() => JsonSerializer.Serialize(this, RunRecordsJson.Default.BacklogCopy);
}
