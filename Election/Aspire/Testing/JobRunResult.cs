namespace Aspire.Hosting;

/// <summary>How the run that a test has requested ended. For a partitioned job, it is the worst partition.</summary>
public sealed class JobRunResult
{
    internal JobRunResult(string outcome, string? replica, string? error) =>
        (Outcome, Replica, Error) = (outcome, replica, error);

    /// <summary>
    /// Gets the outcome: <c>done</c>, <c>failed</c>, <c>skipped</c>, <c>canceled</c> or <c>interrupted</c>.
    /// </summary>
    public string Outcome { get; }

    /// <summary>Gets a value indicating whether the outcome is <c>done</c>.</summary>
    public bool Succeeded => Outcome == "done";

    /// <summary>Gets the name of the replica that ran the job, or null if no key of a partitioned job ran.</summary>
    public string? Replica { get; }

    /// <summary>Gets the error of a failed run or the reason for a skipped one, and otherwise null.</summary>
    public string? Error { get; }

    /// <summary>Returns the outcome, followed by the error if there is one.</summary>
    public override string ToString() => Error is null ? Outcome : $"{Outcome}: {Error}";
}
