namespace AspireElection.Jobs;

/// <summary>Whether one job or service is being done. For partitioned work, it covers the known partitions.</summary>
/// <param name="Job">The name of the job or service.</param>
/// <param name="Problems">Empty if it runs as scheduled or is suspended on purpose.</param>
internal sealed record JobStanding(string Job, IReadOnlyList<WorkProblem> Problems)
{
    public bool IsPartitioned { get; init; }

    /// <summary>The last success, or the oldest one among the partitions whose keys are not paused.</summary>
    public DateTimeOffset? LastSuccess { get; init; }

    /// <summary>See <see cref="JobDeadline.GetOverdue"/>. Null for a service and for migrations.</summary>
    public TimeSpan? Overdue { get; init; }

    public int? OverduePartitions { get; init; }

    /// <summary>The sum of <see cref="LeaseFacts.Unfinished"/>. Null whenever <see cref="Overdue"/> is.</summary>
    public long? Unfinished { get; init; }

    /// <summary>The <see cref="LeaseFacts.Key"/> of each lease that is <see cref="LeaseFacts.IsOwn"/>.</summary>
    public IEnumerable<string?> OwnKeys { get; init; } = [];

    /// <summary>Those of <see cref="OwnKeys"/> whose work has failed, is blocked or is late.</summary>
    public IEnumerable<string?> OwnKeysWithProblem { get; init; } = [];

    public bool Has(ProblemReason reason) => Problems.Any(problem => problem.Reason == reason);
}

/// <summary>Why work is not being done.</summary>
/// <param name="Reason">The kind of problem.</param>
/// <param name="Text">Whole sentences that name the work.</param>
/// <param name="IsInStore">Whether any reader of the store can see the problem without a report of this node.</param>
internal sealed record WorkProblem(ProblemReason Reason, string Text, bool IsInStore = false)
{
    /// <summary>The text without its elapsed time, for a place that is not rewritten every second.</summary>
    public string SteadyText { get; init; } = Text;

    /// <summary>For how long the work has been overdue, or null for another reason.</summary>
    public TimeSpan? Overdue { get; init; }
}

/// <summary>The lowercase names are attribute values of a metric, on which the alert rules depend.</summary>
internal enum ProblemReason
{
    /// <summary>A service, a manual job or a key source keeps failing, or a job's state cannot be written.</summary>
    Failing,

    /// <summary>A scheduled job keeps failing. It alerts only when it is also overdue.</summary>
    Failed,
    Overdue,
    Hung,
    Blocked,
    Missing,
    Unowned,

    /// <summary>A service has returned, and does not declare whether only an exit ends its work.</summary>
    Undeclared,
}
