namespace AspireElection.Dashboard.Commands;

/// <summary>An immutable record of a failover test and its result.</summary>
internal sealed record CommandRun
{
    /// <summary>The command's sequence number, starting at 1 in each process.</summary>
    public int Number { get; init; }

    public required DateTimeOffset StartedAt { get; init; }

    public required string Election { get; init; }

    public required CommandKind Kind { get; init; }

    /// <summary>The duration of the injected fault, if this kind of failover test has one.</summary>
    public TimeSpan? Duration { get; init; }

    /// <summary>The node that the command targets, or null if there was none.</summary>
    public string? Node { get; init; }

    /// <summary>The newest known term when the failover test started, or 0.</summary>
    public long PreviousTerm { get; init; }

    /// <summary>The leader when the failover test started, or null if none was known.</summary>
    public string? PreviousLeader { get; init; }

    /// <summary>Whether the fault is injected into the leader. Only then can it be credited with a change.</summary>
    public bool TargetsLeader { get; init; }

    /// <summary>The estimated lease duration when the failover test started.</summary>
    public TimeSpan LeaseDuration { get; init; }

    /// <summary>
    /// Whether the fault ends before the leader must step down. By default, its last renewal can be a third of the
    /// lease duration old, and it steps down a tenth early.
    /// </summary>
    public bool IsTooShort => TargetsLeader && Duration < LeaseDuration * 0.55;

    /// <summary>Whether the leader may outlast the fault.</summary>
    public bool IsShorterThanLease => TargetsLeader && Duration < LeaseDuration;

    /// <summary>Whether a scorecard measures the leaderless time, so that the history's value is not shown.</summary>
    public bool IsPolled { get; init; }

    /// <summary>The scorecard's upper bound of the leaderless time, or null until it is measured.</summary>
    public TimeSpan? PolledGap { get; init; }

    public CommandState State { get; init; } = CommandState.Asked;

    public bool IsRunning => State is CommandState.Asked or CommandState.Watched;

    /// <summary>The leader that was elected because of the failover test, or null.</summary>
    public Leader? NextLeader { get; init; }

    /// <summary>A one-line description of the command's result, unless the result is a new leader.</summary>
    public string? Note { get; init; }
}

/// <summary>The progress of a command. The member names are rendered in the <c>data-state</c> attribute.</summary>
internal enum CommandState
{
    /// <summary>The command is being sent to the target node.</summary>
    Asked,

    /// <summary>
    /// The node accepted the failover test, or may have, and the election page is waiting for a new term.
    /// </summary>
    Watched,

    /// <summary>The fault has ended the term of its target, and a new term has started.</summary>
    Changed,

    /// <summary>No new term started in time, or the failover test is not its cause.</summary>
    Unchanged,

    /// <summary>The command was not sent, or the target node did not accept it.</summary>
    Refused,
}
