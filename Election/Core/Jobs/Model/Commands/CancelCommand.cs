using System.Text.Json.Serialization;

namespace AspireElection.Jobs;

/// <summary>Names the runs that it cancels, so it cannot hit a later one, however late it is read.</summary>
/// <param name="Id">Increases with each such command for a job.</param>
/// <param name="Runs">The hashes of their <see cref="RunIds"/>.</param>
/// <param name="By">The node or user that gave the command, for the log.</param>
internal sealed record CancelCommand(long Id, string Runs, string By)
{
    /// <summary>When the caller saw the runs, or null if that is unknown.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? At { get; init => field = JobState.NullIfImplausible(value); }

    public bool Covers(string run) => Names(run) || Names(RunIds.WhileQueued(run));

    private bool Names(string run) => Runs.Contains(RunRequest.Hash(run), StringComparison.Ordinal);
}
