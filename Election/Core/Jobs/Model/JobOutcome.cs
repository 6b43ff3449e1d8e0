namespace AspireElection.Jobs;

/// <summary>The result of a job run that did not throw.</summary>
public sealed record JobOutcome
{
    private JobOutcome(string? skippedBecause) => SkippedBecause = skippedBecause;

    /// <summary>Gets the outcome of a run that completed its work.</summary>
    public static JobOutcome Done { get; } = new((string?)null);

    /// <summary>
    /// Gets the reason why the run was skipped, such as <c>no database</c>, or null if it completed its work.
    /// </summary>
    public string? SkippedBecause { get; }

    /// <summary>
    /// Creates the outcome of a run that could not do its work. A skipped run-once job is tried again by the next
    /// leader.
    /// </summary>
    /// <param name="because">The reason, for display.</param>
    public static JobOutcome Skipped(string because) => new(because);
}
