using AspireElection.Stores;

namespace AspireElection.Jobs;

/// <summary>What a command from the page, the admin API or Aspire has done. It is stored only for display.</summary>
/// <param name="Verb">The verb of the command.</param>
/// <param name="At">When the command was stored.</param>
/// <param name="HasEffect">False if the job was already paused, or already resumed.</param>
/// <param name="Runs">The runs that the command has affected.</param>
internal sealed record CommandSummary(string Verb, DateTimeOffset At, bool HasEffect, AffectedRuns Runs)
{
    private const int MaxUserLength = 128;

    /// <summary>The user who has given the command. Only admins may see it.</summary>
    public string? By { get; init => field = UntrustedText.Line(value, MaxUserLength); }
}
