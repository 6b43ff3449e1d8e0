namespace AspireElection.Migrations;

/// <summary>How a <see cref="MigrationAttempt"/> ended.</summary>
internal closed record AttemptOutcome
{
    /// <summary>The steps succeeded on this node, or another node's run made them unnecessary.</summary>
    public sealed record Succeeded(MigrationState Reached) : AttemptOutcome;

    /// <summary>A step failed, or the migration lease was lost.</summary>
    /// <param name="Error">The message for display.</param>
    /// <param name="IsOutage">Whether a server was unavailable, so that the steps themselves may be correct.</param>
    public sealed record Failed(string Error, bool IsOutage) : AttemptOutcome;

    /// <summary>The node entered standby before it ran a step.</summary>
    public sealed record Withdrawn : AttemptOutcome;
}
