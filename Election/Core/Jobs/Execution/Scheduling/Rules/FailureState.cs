namespace AspireElection.Jobs;

/// <summary>What has gone wrong since a job's last success. The backoff and the job's health follow from it.</summary>
internal sealed record FailureState
{
    /// <summary>The <see cref="FirstAttemptUntil"/> of a first attempt that has not started, or has no limit.</summary>
    private static readonly DateTimeOffset Unlimited = DateTimeOffset.MaxValue;

    public static FailureState None { get; } = new();

    public BackoffState Backoff { get; init; }

    /// <summary>The attempts that threw or crashed. Unlike the backoff, they outlast a new run.</summary>
    public int FailedRuns { get; init; }

    /// <summary>Whether one of those attempts has returned after its time limit, which leaves no retry.</summary>
    public bool HasReturnedLate { get; init; }

    /// <summary>Before this time, a job that keeps crashing its nodes runs only on request.</summary>
    public DueTime? HeldUntil { get; init; }

    /// <summary>The earliest time before the schedule position that no success has followed.</summary>
    public DateTimeOffset? DueSince { get; init; }

    /// <summary>Until when a running attempt excuses the missing success, or null if it does not.</summary>
    public DateTimeOffset? FirstAttemptUntil { get; init; }

    public Outcomes ToOutcomes(JobRetry policy) => new()
    {
        Failures = FailedRuns,
        IsExhausted = HasReturnedLate || !policy.Allows(FailedRuns),
        Crashes = Backoff.Crashes,
    };

    /// <summary>Keeps only that a success is missing.</summary>
    public FailureState WithoutFailedAttempts() => new() { DueSince = DueSince, FirstAttemptUntil = FirstAttemptUntil };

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

    /// <summary>One failure may be transient, so the next attempt of its run may last as long as the first.</summary>
    /// <param name="until">When an attempt that starts now has lasted that long, or null if there is no limit.</param>
    public FailureState AfterRestart(DateTimeOffset? until)
    {
        var followsFirstFailure = FailedRuns == 1 && FirstAttemptUntil is null;
        if (!followsFirstFailure)
            return this;

        return this with { FirstAttemptUntil = until ?? Unlimited };
    }

    public FailureState AfterFailure(JobResult result, JobRetry policy) => this with
    {
        Backoff = Backoff.AfterFailure(result.Duration, policy),
        FailedRuns = FailedRuns + 1,
        HasReturnedLate = HasReturnedLate || result.ReturnedLate,
        FirstAttemptUntil = null,
    };

    /// <summary>A crash has a separate backoff, but is a failed attempt like any other for the job's health.</summary>
    public FailureState AfterCrash(JobRetry policy, int position, Moment now)
    {
        var backoff = Backoff.AfterCrash();
        return this with
        {
            Backoff = backoff,
            HeldUntil = backoff.HoldAfterCrash(policy, position, now),
            FailedRuns = FailedRuns + 1,
            FirstAttemptUntil = null,
        };
    }
}
