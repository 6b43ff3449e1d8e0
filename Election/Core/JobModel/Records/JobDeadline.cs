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
        var dueAt = RecordReader.GetDueSince(state) ?? (state.Plan is { } plan ? plan.Scheduled : state.NextRun);
        var until = state.Plan is null ? state.NextRun ?? DateTimeOffset.MaxValue : state.Plan.FirstAttemptUntil;
        var isFirst = state.Status == LeaderJobStatus.Running && (state.Plan is not null || dueAt == state.LastRun);
        return dueAt is null ? null : new(dueAt.Value, state.Plan?.GracePeriod ?? MaxGracePeriod)
        {
            FirstAttempt = isFirst && until is not null ? (state.LastTerm, until.Value) : null,
        };
    }

    /// <summary>Returns the time between two runs, but at least a minute and at most 15 minutes.</summary>
    public static TimeSpan GetDefaultGracePeriod(JobSchedule schedule, DateTimeOffset now)
    {
        var interval = schedule.Expression is not null && schedule.NextAfter(now) is { } next
            ? schedule.NextAfter(next) - next
            : schedule.Period;
        return interval < MinGracePeriod ? MinGracePeriod : interval < MaxGracePeriod ? interval.Value : MaxGracePeriod;
    }

    /// <summary>Returns for how long the success has been missing beyond the grace period, or zero.</summary>
    /// <param name="now">The current time.</param>
    /// <param name="currentTerm">The leader's term, or null. A run of any other term has been interrupted.</param>
    public TimeSpan GetOverdue(DateTimeOffset now, long? currentTerm) =>
        now - DueAt <= GracePeriod || (FirstAttempt is var (term, until) && term == currentTerm && now < until)
            ? TimeSpan.Zero
            : now - DueAt - GracePeriod;

    /// <summary>A run that was due while the job was paused or disabled is not missing.</summary>
    public JobDeadline NotBefore(DateTimeOffset? resumedAt) =>
        resumedAt > DueAt ? this with { DueAt = resumedAt.Value } : this;
}
