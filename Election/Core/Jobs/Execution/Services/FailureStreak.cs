namespace AspireElection.Jobs;

/// <summary>The latest instances of a service that have failed in a row, each soon after its start.</summary>
/// <param name="Durations">How long each of them lasted.</param>
internal sealed record FailureStreak(IReadOnlyList<TimeSpan> Durations)
{
    private static readonly TimeSpan Soon = TimeSpan.FromMinutes(2);

    public static FailureStreak None { get; } = new([]);

    public FailureStreak After(JobResult result)
    {
        if (result.Outcome != RunOutcome.Failed)
            return None;

        if (result.Duration <= Soon)
            return new([.. Durations.Append(result.Duration).TakeLast(BackoffState.FailuresToReport)]);

        return WorkHealth.KeepsFailing(new() { EarlyFailures = Durations, Uptime = result.Duration }) ? this : None;
    }
}
