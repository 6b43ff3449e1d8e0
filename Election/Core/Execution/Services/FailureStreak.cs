namespace AspireElection.Jobs;

/// <summary>
/// Decides whether a service is failing: after three failures in a row, each soon after its start, until an attempt
/// lasts clearly longer than those did.
/// </summary>
/// <param name="Attempts">The durations of the latest such failures.</param>
internal sealed record FailureStreak(IReadOnlyList<TimeSpan> Attempts)
{
    private static readonly TimeSpan Soon = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan Margin = TimeSpan.FromSeconds(5);

    public static FailureStreak None { get; } = new([]);

    /// <summary>Whether the service is failing while its current attempt has lasted for the given time.</summary>
    public bool IsFailing(TimeSpan attempt) =>
        Attempts.Count == RetryState.FailuresToReport && attempt < (Attempts.Max() * 2) + Margin;

    public FailureStreak After(JobResult result) =>
        result.Outcome != RunOutcome.Failed ? None
        : result.Duration <= Soon ? new([.. Attempts.Append(result.Duration).TakeLast(RetryState.FailuresToReport)])
        : IsFailing(result.Duration) ? this
        : None;
}
