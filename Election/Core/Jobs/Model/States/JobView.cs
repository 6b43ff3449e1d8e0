namespace AspireElection.Jobs;

/// <summary>What the health checks, commands and pages know about a job besides its public state.</summary>
/// <param name="Record">The job's record as it is stored.</param>
internal sealed record JobView(JobRecord Record)
{
    public static JobView None { get; } = new(JobRecord.None);

    /// <summary>When the next success is expected, or null if none is.</summary>
    public JobDeadline? Deadline { get; init; }

    public Outcomes Outcomes { get; init; } = Outcomes.None;

    /// <summary>The occurrences that <see cref="JobState.OwedCount"/> counts.</summary>
    public IReadOnlyList<OccurrenceRange> Owed { get; init; } = [];

    public bool IsDisabled { get; init; }

    /// <summary>The command that has paused the job, or null if it is not paused.</summary>
    public PauseCommand? Pause { get; init; }

    /// <summary>When the job was last resumed or enabled, or null.</summary>
    public DateTimeOffset? ResumedAt { get; init; }

    /// <summary>The latest leader's catalog if that lists the job as part of its build, or null.</summary>
    public JobCatalog? Listed { get; init; }

    /// <summary>Whether a leader is expected to record the job, and none has yet.</summary>
    public bool IsInitial { get; init; }

    /// <inheritdoc cref="SavedPlan.ReturnedAt"/>
    public DateTimeOffset? ReturnedAt =>
        Record.State is { Status: LeaderJobStatus.Running } state ? state.Plan?.ReturnedAt : null;

    /// <summary>See <see cref="SavedPlan.FirstTerm"/>. Null if the job has no record.</summary>
    public long? FirstTerm => Record.State is { } state ? state.Plan?.FirstTerm ?? 0 : null;

    public IReadOnlyList<string> SucceededVersions => Record.Versions;

    /// <inheritdoc cref="JobRecord.ErrorSites"/>
    public IReadOnlyList<ErrorSite> ErrorSites => Record.ErrorSites ?? [];

    /// <summary>Returns where one of the job's runs has thrown, or null if that is not recorded anymore.</summary>
    public ErrorSite? FindSite(PastRun? run) =>
        run?.Site is { } id ? ErrorSites.FirstOrDefault(site => site.Id == id) : null;
}
