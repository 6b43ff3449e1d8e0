using AspireElection.Jobs;

namespace AspireElection.Dashboard.Drills;

/// <summary>A kind of failover test (a drill in the code), which injects a fault into a node.</summary>
/// <param name="Name">The failover test's name in the HTML form and in the worker's admin route.</param>
/// <param name="Title">The label of the button that starts the failover test.</param>
/// <param name="HasDuration">Whether the user selects a duration for the fault.</param>
internal sealed record DrillKind(string Name, string Title, bool HasDuration)
{
    public static readonly DrillKind Resign = new("resign", "Resign", HasDuration: false);
    public static readonly DrillKind Pause = new("pause", "Pause renewals", HasDuration: true);
    public static readonly DrillKind Cut = new("cut", "Disconnect from store", HasDuration: true);
    public static readonly DrillKind Kill = new("kill", "Kill process", HasDuration: false);

    public static readonly DrillKind RunJob = ForJob(OperatorCommand.Run, "Run now");
    public static readonly DrillKind PauseJob = ForJob(OperatorCommand.Pause, "Pause");
    public static readonly DrillKind ResumeJob = ForJob(OperatorCommand.Resume, "Resume");
    public static readonly DrillKind CancelJob = ForJob(OperatorCommand.Cancel, "Cancel run");
    public static readonly DrillKind RetryJob = ForJob(OperatorCommand.Retry, "Retry");
    public static readonly DrillKind RunOccurrence = ForJob(OperatorCommand.RunOccurrence, "Run occurrence");
    public static readonly DrillKind Dismiss = ForJob(OperatorCommand.Dismiss, "Dismiss");

    public static readonly DrillKind RunPartition =
        new("run-partition", "Run this partition", HasDuration: false) { JobCommand = OperatorCommand.RunPartition };

    /// <summary>The job commands. They inject no fault, but are submitted with the failover test form.</summary>
    public static readonly IReadOnlyList<DrillKind> JobCommands =
        [RunJob, PauseJob, ResumeJob, CancelJob, RetryJob, RunOccurrence, Dismiss, RunPartition];

    /// <summary>Runs every failover test in sequence and produces a scorecard of the results.</summary>
    public static readonly DrillKind RunAll = new("all", "Run all tests", HasDuration: false);

    /// <summary>The failover tests that each inject one fault.</summary>
    public static readonly IReadOnlyList<DrillKind> Faults = [Resign, Pause, Cut, Kill];

    /// <summary>The selectable fault durations, in seconds.</summary>
    public static readonly IReadOnlyList<int> Seconds = [5, 10, 15, 30, 60, 120];

    /// <summary>The last segment of a job command's admin route, or null for a failover test.</summary>
    public string? JobCommand { get; private init; }

    private static DrillKind ForJob(string command, string title) =>
        new($"{command}-job", title, HasDuration: false) { JobCommand = command };
}
