namespace AspireElection.Jobs;

/// <summary>When a job's next success is expected. Any node can evaluate it, also while there is no leader.</summary>
/// <param name="DueAt">The earliest scheduled time that no successful run has followed.</param>
/// <param name="GracePeriod">How long after that time the job becomes overdue.</param>
internal sealed record JobDeadline(DateTimeOffset DueAt, TimeSpan GracePeriod)
{
    private static readonly TimeSpan MinGracePeriod = TimeSpan.FromMinutes(1);

    /// <summary>By default, a failing job has been retried nine times by then.</summary>
    private static readonly TimeSpan MaxGracePeriod = TimeSpan.FromMinutes(15);

    /// <summary>The term of a first attempt that is running, and until when it may run, or null.</summary>
    public (long Term, DateTimeOffset Until)? FirstAttempt { get; init; }

    /// <summary>Returns null for a service, a manual job and a job that has no further run.</summary>
    /// <param name="state">The stored state, with its plan and runs.</param>
    public static JobDeadline? Of(JobState state)
    {
        if (state.Schedule == JobState.ServiceSchedule || state.Schedule == JobSchedule.Manual.ToString())
            return null;

        var dueAt = RecordReader.GetDueSince(state) ?? state.Plan?.Scheduled;
        if (dueAt is null)
            return null;

        var limit = state.Status == LeaderJobStatus.Running ? state.Plan?.FirstAttemptUntil : null;
        return new(dueAt.Value, state.Plan?.GracePeriod ?? MaxGracePeriod)
        {
            FirstAttempt = limit is { } until ? (state.LastTerm, until) : null,
        };
    }

    /// <summary>Returns the time between two runs, but at least a minute and at most 15 minutes.</summary>
    public static TimeSpan GetDefaultGracePeriod(JobSchedule schedule, DateTimeOffset now)
    {
        var interval = schedule.IsCron && schedule.NextAfter(now) is { } next
            ? schedule.NextAfter(next) - next
            : schedule.Period;
        if (interval is null || interval >= MaxGracePeriod)
            return MaxGracePeriod;

        return interval < MinGracePeriod ? MinGracePeriod : interval.Value;
    }

    /// <summary>Returns for how long the success has been missing beyond the grace period, or zero.</summary>
    /// <param name="now">The current time.</param>
    /// <param name="currentTerm">The leader's term, or null. A run of any other term has been interrupted.</param>
    public TimeSpan GetOverdue(DateTimeOffset now, long? currentTerm)
    {
        var missingFor = now - DueAt;
        if (missingFor <= GracePeriod)
            return TimeSpan.Zero;

        var firstAttemptHasTimeLeft = FirstAttempt is { } attempt && attempt.Term == currentTerm && now < attempt.Until;
        return firstAttemptHasTimeLeft ? TimeSpan.Zero : missingFor - GracePeriod;
    }

    /// <summary>A run that was due while the job was paused or disabled is not missing.</summary>
    public JobDeadline NotBefore(DateTimeOffset? resumedAt) =>
        resumedAt > DueAt ? this with { DueAt = resumedAt.Value } : this;
}
