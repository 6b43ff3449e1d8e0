namespace AspireElection.Jobs;

/// <summary>What an observer knows about one job or service, as the input of <see cref="WorkHealth"/>.</summary>
/// <param name="Name">The name of the job or service.</param>
/// <param name="Kind">What makes it run.</param>
/// <param name="Leases">The facts under the election's lease, or under that of each partition.</param>
internal sealed record WorkFacts(string Name, WorkKind Kind, IReadOnlyList<LeaseFacts> Leases)
{
    /// <summary>Whether it is paused, disabled or removed, so that nothing should be executing.</summary>
    public bool IsSuspended { get; init; }

    /// <summary>Whether the store has not been read yet, so that it is unknown whether a job is overdue.</summary>
    public bool IsStateUnknown { get; init; }

    /// <summary>For how long the leader's build has lacked work that the observer has, or null.</summary>
    public Delay? Missing { get; init; }

    /// <summary>The number of runs that wait for an executing one.</summary>
    public int WaitingRuns { get; init; }

    /// <summary>What keeps partitions from having an owner. Null unless the work is partitioned.</summary>
    public PlacementFacts? Placement { get; init; }
}

internal enum WorkKind
{
    ScheduledJob,
    ManualJob,
    Service,
    Migrations,
}

/// <summary>What should execute and what does, under one lease.</summary>
internal sealed record LeaseFacts
{
    /// <summary>The partition's key, or null for the election's lease.</summary>
    public string? Key { get; init; }

    /// <summary>Whether the observer holds the lease, and would not know these facts otherwise.</summary>
    public bool IsOwn { get; init; }

    /// <summary>Whether the key source has paused the partition, so that nothing should be executing for it.</summary>
    public bool IsPaused { get; init; }

    /// <summary>
    /// For how long the work should have been executing, and has not. Null without a leader, and during a backoff or a
    /// wait for a slot.
    /// </summary>
    public Delay? Waiting { get; init; }

    /// <summary>When the executing code received each stop signal.</summary>
    public StopSignals Signals { get; init; }

    public Outcomes Outcomes { get; init; } = Outcomes.None;

    /// <summary>Whether a service has returned, and does not declare whether only an exit ends its work.</summary>
    public bool LacksDeclaration { get; init; }

    /// <inheritdoc cref="RecordWriter.Error"/>
    public string? WriteError { get; init; }

    /// <summary>When the next success is expected, or null if none is.</summary>
    public Expectation? Expectation { get; init; }

    public DateTimeOffset? LastSuccess { get; init; }

    /// <summary>The <see cref="JobState.UnfinishedCount"/>. Such runs are never a problem of health.</summary>
    public long Unfinished { get; init; }
}

/// <summary>For how long something has not happened.</summary>
/// <param name="Duration">The time since it should have.</param>
/// <param name="Cause">The cause, which only improves the message, or null if it is unknown.</param>
/// <param name="IsInStore">See <see cref="WorkProblem.IsInStore"/>.</param>
internal sealed record Delay(TimeSpan Duration, string? Cause, bool IsInStore = false);

/// <summary>How long ago each signal to stop reached code that is still executing, or null if it has not.</summary>
/// <param name="TimeLimit">The time since the attempt's time limit.</param>
/// <param name="DrainLimit">The time since the drain limit of its stop.</param>
/// <param name="Cancel">The time since an operator's cancel.</param>
internal readonly record struct StopSignals(TimeSpan? TimeLimit, TimeSpan? DrainLimit, TimeSpan? Cancel);

/// <summary>A deadline, with the moment at which to judge it.</summary>
/// <param name="Deadline">The deadline.</param>
/// <param name="Now">The time at which the deadline was known to apply.</param>
/// <param name="Term">The current term, or null if there is no leader or owner.</param>
internal sealed record Expectation(JobDeadline Deadline, DateTimeOffset Now, long? Term);

/// <summary>Why partitions may lack an owner.</summary>
internal sealed record PlacementFacts
{
    public bool IsStoreUnavailable { get; init; }

    /// <summary>Why the observing node cannot acquire its partitions, or null.</summary>
    public string? AcquireError { get; init; }

    /// <summary>The problems of the stored plan.</summary>
    public IReadOnlyList<string> PlanProblems { get; init; } = [];

    public bool HasKeyError { get; init; }
}
