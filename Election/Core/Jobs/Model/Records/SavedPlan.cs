using System.Text.Json.Serialization;

namespace AspireElection.Jobs;

/// <summary>
/// The part of a job's or service's plan that outlasts a term. The members that JSON ignores are stored in the job's
/// state and under its other keys.
/// </summary>
internal sealed record SavedPlan
{
    /// <summary>Keeps a stored count from overflowing.</summary>
    private const int MaxCount = 1_000_000;

    public DateTimeOffset? Scheduled { get; init => field = JobState.NullIfImplausible(value); }

    [JsonPropertyName("retryAt")]
    public DateTimeOffset? RepeatAt { get; init => field = JobState.NullIfImplausible(value); }

    public DateTimeOffset? HeldUntil { get; init => field = JobState.NullIfImplausible(value); }

    /// <inheritdoc cref="FailureState.DueSince"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? DueSince { get; init => field = JobState.NullIfImplausible(value); }

    /// <inheritdoc cref="FailureState.FirstAttemptUntil"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? FirstAttemptUntil { get; init; }

    /// <summary>The leader's grace period, for readers that do not have the job's configuration.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public TimeSpan? GracePeriod { get; init => field = value >= TimeSpan.Zero ? value : null; }

    /// <summary>The term that created the record, or 0 if that is unknown.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long FirstTerm { get; init; }

    /// <summary>See <see cref="Outcomes.StoredVerdict"/>. Null for a service, and in an upgraded record.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? IsFailing { get; init; }

    /// <summary>When the <c>ExecuteAsync</c> of a service that is still running has returned, or null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? ReturnedAt { get; init => field = JobState.NullIfImplausible(value); }

    /// <summary>Whether the leader's process may exit when this service, which is running, is stopped.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool EndsProcess { get; init; }

    /// <inheritdoc cref="JobPlan.Current"/>
    [JsonPropertyName("unfinished")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SavedRun? Current { get; init => field = value is { IsPlausible: true } ? value : null; }

    /// <inheritdoc cref="JobPlan.LastDone"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? LastDone { get; init => field = JobState.NullIfImplausible(value); }

    /// <inheritdoc cref="JobPlan.FirstListedAt"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? FirstListedAt { get; init; }

    /// <inheritdoc cref="JobPlan.Edit"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ScheduleEdit? Edit { get; init => field = value is { IsPlausible: true } ? value : null; }

    /// <inheritdoc cref="JobPlan.LastServed"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? LastServed { get; init => field = JobState.NullIfImplausible(value); }

    /// <inheritdoc cref="JobPlan.Continuation"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Continuation? Continuation { get; init => field = value is { IsPlausible: true } ? value : null; }

    /// <inheritdoc cref="JobPlan.Coverage"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public KeyCoverage? Coverage { get; init => field = value is { IsPlausible: true } ? value : null; }

    /// <summary>Why the job cannot start on this node, or null. It is stored as the state's error.</summary>
    [JsonIgnore]
    public string? Obstacle { get; init; }

    /// <inheritdoc cref="RetryQueue.Served"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long ServedRetry { get; init => field = value < JobCommands.MaxOrder ? value : 0; }

    /// <inheritdoc cref="RetryQueue.ServedBackfill"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long ServedBackfill { get; init => field = value < JobCommands.MaxOrder ? value : 0; }

    /// <inheritdoc cref="JobPlan.ServedDismissal"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long ServedDismissal { get; init => field = value < JobCommands.MaxOrder ? value : 0; }

    /// <inheritdoc cref="RetryQueue.Crashes"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int RetryCrashes { get; init => field = Math.Clamp(value, 0, MaxCount); }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RunningRetry? RunningRetry { get; init; }

    /// <summary>It is stored apart from a retry, because its ID belongs to another queue.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RunningRetry? RunningBackfill { get; init => field = value?.Sanitize(); }

    /// <summary>It is stored apart from a retry, because it has no command that could show it as served.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RunningRetry? RunningOwed { get; init => field = value?.Sanitize(); }

    /// <inheritdoc cref="RetryQueue.Range"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RangeProgress? RetriedRange { get; init; }

    /// <summary>
    /// A cron job stores it even if it is empty. Otherwise, readers would derive it with <see cref="BacklogUpgrade"/>
    /// from keys that can be stale.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Backlog? Backlog { get; init; }

    /// <inheritdoc cref="KeyListing.Begins"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? Begins { get; init => field = JobState.NullIfImplausible(value); }

    /// <inheritdoc cref="KeyListing.Ends"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? Ends { get; init => field = JobState.NullIfImplausible(value); }

    /// <summary>Only an earlier release writes this: the changes that its list may lack.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<UnfinishedRun>? UnfinishedChanges { get; init; }

    /// <inheritdoc cref="JobPlan.CanceledVersions"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<CanceledVersion>? CanceledVersions { get; init; }

    public int Failures { get; init => field = Math.Clamp(value, 0, MaxCount); }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int FailedRuns { get; init => field = Math.Clamp(value, 0, MaxCount); }

    /// <inheritdoc cref="FailureState.HasReturnedLate"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasReturnedLate { get; init; }

    public int Level { get; init => field = Math.Clamp(value, 0, MaxCount); }

    public int Crashes { get; init => field = Math.Clamp(value, 0, MaxCount); }

    [JsonIgnore]
    public BackoffState Backoff { get => new(Failures, Level, Crashes); init => (Failures, Level, Crashes) = value; }

    [JsonIgnore]
    public string? Schedule { get; init; }

    /// <summary>The version of a run-once job in the build that has written the plan.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Version { get; init; }

    [JsonIgnore]
    public JobControlRecord Control { get => field ?? JobControlRecord.None; init; }

    [JsonIgnore]
    public long StartedRequest { get; init; }

    /// <inheritdoc cref="JobRecord.KeyRequest"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long KeyRequest { get; init; }

    /// <summary>The time of the next run if the job is not suspended.</summary>
    [JsonIgnore]
    public DateTimeOffset? NextRun
    {
        get
        {
            DateTimeOffset?[] starts = [Scheduled, RepeatAt, Continuation?.PendingAt];
            var due = starts.Min();
            return HeldUntil > due ? HeldUntil : due;
        }
    }
}

/// <summary>What the earlier terms have recorded about a job or service.</summary>
/// <param name="Plan">The plan that the last of them saved.</param>
/// <param name="LastRun">When the last run started.</param>
/// <param name="HasCrashed">Whether the last run has a start but no result.</param>
/// <param name="WasInterrupted">Whether the last run crashed or was stopped.</param>
/// <param name="Versions">The versions of a run-once job that have succeeded.</param>
internal sealed record JobHistory(
    SavedPlan Plan, DateTimeOffset? LastRun, bool HasCrashed, bool WasInterrupted, IReadOnlyList<string> Versions)
{
    /// <summary>The latest scheduled time in the history, or null.</summary>
    public DateTimeOffset? LastScheduledTime { get; init; }

    /// <summary>The scheduled times of the successes in the history.</summary>
    public IReadOnlyList<DateTimeOffset> SucceededTimes { get; init; } = [];

    /// <summary>Whether the store has just been unavailable, which explains a run without a result.</summary>
    public bool FollowsOutage { get; init; }

    /// <summary>Whether the last run may have made its node fail.</summary>
    public bool CountsAsCrash => HasCrashed && !FollowsOutage;
}
