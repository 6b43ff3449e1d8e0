namespace AspireElection.Dashboard.Drills;

/// <summary>An immutable record of a drill and its result.</summary>
internal sealed record DrillRun
{
    /// <summary>The sequence number, starting at 1 in each process.</summary>
    public int Number { get; init; }

    public required DateTimeOffset StartedAt { get; init; }

    public required string Election { get; init; }

    public required DrillKind Kind { get; init; }

    /// <summary>The job to run, or null for a fault.</summary>
    public string? Job { get; init; }

    /// <summary>The duration of the fault, if the kind has one.</summary>
    public TimeSpan? Duration { get; init; }

    /// <summary>The target node, or null if there was none.</summary>
    public string? Node { get; init; }

    /// <summary>The newest known term when the drill started, or 0.</summary>
    public long PreviousTerm { get; init; }

    /// <summary>The leader when the drill started, or null if none was known.</summary>
    public string? PreviousLeader { get; init; }

    public DrillState State { get; init; } = DrillState.Asked;

    /// <summary>The next leader, or null until one is elected.</summary>
    public Leader? NextLeader { get; init; }

    /// <summary>A one-line description of any result other than a new leader.</summary>
    public string? Note { get; init; }
}

/// <summary>The progress of a drill. The member names are rendered in the <c>data-state</c> attribute.</summary>
internal enum DrillState
{
    /// <summary>The request is being sent to the node.</summary>
    Asked,

    /// <summary>The node accepted the request, or may have, and the page is waiting for a new term.</summary>
    Watched,

    /// <summary>A new term started.</summary>
    Changed,

    /// <summary>No new term started before the timeout.</summary>
    Unchanged,

    /// <summary>The leader accepted the request to run the job.</summary>
    Obeyed,

    /// <summary>The request was not sent, or the node did not accept it.</summary>
    Refused,
}
