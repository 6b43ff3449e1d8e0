namespace AspireElection.Jobs;

/// <summary>
/// Decides when a hosted service starts. Like <see cref="JobRules"/>, it has no I/O, clock or lock.
/// <see cref="ServiceSupervisor"/> executes the decisions.
/// </summary>
/// <param name="Control">The applied commands, with the last run request that was seen.</param>
/// <param name="Backoff">The state of the backoff.</param>
internal sealed record ServicePlan(JobControlRecord Control, BackoffState Backoff)
{
    /// <summary>The end of the delay after a failure.</summary>
    public DueTime? RestartAt { get; init; }

    /// <summary>The end of the delay after a crash.</summary>
    public DueTime? HeldUntil { get; init; }

    /// <summary>When the current run has lasted long enough for earlier crashes to be forgotten.</summary>
    public DueTime? StableAt { get; init; }

    /// <summary>Whether the retries are used up, so that only a command or a new term starts the service.</summary>
    public bool IsExhausted { get; init; }

    /// <summary>When the plan changes without an event, or null.</summary>
    public DueTime? ChangesAt => RestartAt ?? HeldUntil ?? StableAt;

    public bool MayStart => !Control.IsSuspended && !IsExhausted && (RestartAt ?? HeldUntil) is null;

    /// <summary>Plans a term. Only crashes carry over, and a request from before the term has no effect.</summary>
    public static ServicePlan Restore(JobHistory past, Commands commands, JobRetry policy, int position, Moment now)
    {
        var retry = (past.CountsAsCrash ? past.Plan.Backoff.AfterCrash() : past.Plan.Backoff).WithoutFailures();
        var control = past.Plan.Control.Apply(commands, now.Wall);
        return new(control with { RunRequest = Math.Max(control.RunRequest, commands.Request) }, retry)
        {
            HeldUntil = past.CountsAsCrash
                ? retry.HoldAfterCrash(policy, position, now)
                : now.At(past.Plan.HeldUntil, policy.MaxDelay),
        };
    }

    /// <summary>Any change of the commands ends a backoff.</summary>
    public ServicePlan OnCommands(Commands commands, Moment now)
    {
        var control = Control.Apply(commands, now.Wall) with
        {
            RunRequest = Math.Max(Control.RunRequest, commands.Request),
        };
        return control == Control ? this : WithoutBackoff() with { Control = control };
    }

    public ServicePlan WithoutBackoff() => new(Control, Backoff.WithoutFailures()) { StableAt = StableAt };

    /// <summary>Forgets the crashes of a service that has become stable, or ends a delay that has elapsed.</summary>
    public ServicePlan OnTime(Moment now)
    {
        if (now.HasReached(StableAt))
            return this with { StableAt = null, Backoff = Backoff with { Crashes = 0 } };

        if (now.HasReached(RestartAt ?? HeldUntil))
            return this with { RestartAt = null, HeldUntil = null };

        return this;
    }

    public ServicePlan OnStarted(JobRetry policy, Moment now) =>
        this with { StableAt = Backoff.Crashes > 0 ? now.After(BackoffState.StableTime(policy)) : null };

    /// <summary>A service should not return while its node leads, so a return counts as a failure.</summary>
    public ServicePlan OnEnded(JobResult result, JobRetry policy, Moment now)
    {
        if (result.Outcome == RunOutcome.Stopped)
            return new(Control, Backoff.WithoutFailures());
        var retry = Backoff.AfterServiceFailure(result.Duration, policy);
        return !policy.Allows(retry.Level)
            ? new(Control, retry) { IsExhausted = true }
            : new(Control, retry) { RestartAt = now.After(policy.GetDelay(retry.Level)) };
    }

    public SavedPlan Save() => new()
    {
        Schedule = JobState.ServiceSchedule,
        Control = Control,
        RepeatAt = RestartAt?.Wall,
        HeldUntil = HeldUntil?.Wall,
        Backoff = Backoff,
    };
}
