namespace AspireElection.Dashboard.Drills;

/// <summary>A kind of drill, which is a fault injected into a node. The page calls drills "failover tests".</summary>
/// <param name="Name">The name in the form and in the worker's admin route.</param>
/// <param name="Title">The button label.</param>
/// <param name="HasDuration">Whether the user selects a duration for the fault.</param>
internal sealed record DrillKind(string Name, string Title, bool HasDuration)
{
    public static readonly DrillKind Resign = new("resign", "Resign", HasDuration: false);
    public static readonly DrillKind Pause = new("pause", "Pause renewals", HasDuration: true);
    public static readonly DrillKind Cut = new("cut", "Disconnect from store", HasDuration: true);
    public static readonly DrillKind Kill = new("kill", "Kill process", HasDuration: false);

    /// <summary>Runs a job immediately. It is not a fault, but it is sent to the leader like one.</summary>
    public static readonly DrillKind RunJob = new("run-job", "Run now", HasDuration: false);

    /// <summary>Runs every fault in sequence and produces a scorecard.</summary>
    public static readonly DrillKind RunAll = new("all", "Run all tests", HasDuration: false);

    /// <summary>The individual faults.</summary>
    public static readonly IReadOnlyList<DrillKind> Faults = [Resign, Pause, Cut, Kill];

    /// <summary>The selectable fault durations, in seconds.</summary>
    public static readonly IReadOnlyList<int> Seconds = [5, 10, 15, 30, 60, 120];
}
