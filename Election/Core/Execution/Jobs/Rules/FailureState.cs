namespace AspireElection.Jobs;

/// <summary>What has gone wrong since a job's last success. The backoff and the job's health follow from it.</summary>
internal sealed record FailureState
{
    /// <summary>The <see cref="FirstAttemptUntil"/> of a first attempt that has not started, or has no limit.</summary>
    private static readonly DateTimeOffset Unlimited = DateTimeOffset.MaxValue;

    public static FailureState None { get; } = new();

    public RetryState Backoff { get; init; }

    /// <summary>The failed attempts. Unlike the backoff, they outlast a new run.</summary>
    public int FailedRuns { get; init; }

    /// <summary>Before this time, a job that keeps crashing its nodes runs only on request.</summary>
    public DueTime? HeldUntil { get; init; }

    /// <summary>The earliest time before the schedule position that no success has followed.</summary>
    public DateTimeOffset? DueSince { get; init; }

    /// <summary>Until when a running attempt excuses the missing success, or null once an attempt has failed.</summary>
    public DateTimeOffset? FirstAttemptUntil { get; init; }

    /// <summary>Whether a job has failed several times in a row, has no retry left, or keeps crashing.</summary>
    public bool IsFailing(JobRetry policy) =>
        FailedRuns >= RetryState.FailuresToReport || !policy.Allows(FailedRuns) || HeldUntil is not null;

    /// <summary>Expects a success from the given time on, unless an earlier one is already missing.</summary>
    public FailureState Expect(DateTimeOffset since) =>
        DueSince is null ? this with { DueSince = since, FirstAttemptUntil = Unlimited } : this;

    /// <summary>A first attempt may last until the next scheduled time.</summary>
    public FailureState AfterScheduledStart(DateTimeOffset due, DateTimeOffset? next)
    {
        var expecting = Expect(due);
        return expecting.FirstAttemptUntil == Unlimited
            ? expecting with { FirstAttemptUntil = next ?? Unlimited }
            : expecting;
    }

    public FailureState AfterFailure(TimeSpan duration, JobRetry policy) => this with
    {
        Backoff = Backoff.AfterFailure(duration, policy),
        FailedRuns = FailedRuns + 1,
        FirstAttemptUntil = null,
    };
}
