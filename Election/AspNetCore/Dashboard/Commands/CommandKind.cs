using AspireElection.Jobs;

namespace AspireElection.Dashboard.Commands;

/// <summary>A kind of command: a failover test, which injects a fault into a node, or a job command.</summary>
/// <param name="Name">The command's name in the HTML form and in the worker's admin route.</param>
/// <param name="Title">The label of the button that gives the command.</param>
/// <param name="HasDuration">Whether the user selects a duration for the fault.</param>
internal sealed record CommandKind(string Name, string Title, bool HasDuration)
{
    public static readonly CommandKind Resign = new("resign", "Resign", HasDuration: false);
    public static readonly CommandKind Pause = new("pause", "Pause renewals", HasDuration: true);
    public static readonly CommandKind Cut = new("cut", "Disconnect from store", HasDuration: true);
    public static readonly CommandKind Kill = new("kill", "Kill process", HasDuration: false);

    public static readonly CommandKind RunJob = ForJob(OperatorCommand.Run, "Run now");
    public static readonly CommandKind PauseJob = ForJob(OperatorCommand.Pause, "Pause");
    public static readonly CommandKind ResumeJob = ForJob(OperatorCommand.Resume, "Resume");
    public static readonly CommandKind CancelJob = ForJob(OperatorCommand.Cancel, "Cancel run");
    public static readonly CommandKind RetryJob = ForJob(OperatorCommand.Retry, "Retry");
    public static readonly CommandKind RunOccurrence = ForJob(OperatorCommand.RunOccurrence, "Run occurrence");
    public static readonly CommandKind Dismiss = ForJob(OperatorCommand.Dismiss, "Dismiss");

    public static readonly CommandKind RetryRange =
        new("retry-range", "Retry all", HasDuration: false) { JobCommand = OperatorCommand.RetryRange };

    public static readonly CommandKind DismissRange =
        new("dismiss-range", "Dismiss all", HasDuration: false) { JobCommand = OperatorCommand.DismissRange };

    public static readonly CommandKind RunPartition =
        new("run-partition", "Run this partition", HasDuration: false) { JobCommand = OperatorCommand.RunPartition };

    /// <summary>The commands that apply to a job and inject no fault.</summary>
    public static readonly IReadOnlyList<CommandKind> JobCommands =
    [
        RunJob, PauseJob, ResumeJob, CancelJob, RetryJob, RunOccurrence, Dismiss, RetryRange, DismissRange,
        RunPartition,
    ];

    /// <summary>Runs every failover test in sequence and produces a scorecard of the results.</summary>
    public static readonly CommandKind RunAll = new("all", "Run all tests", HasDuration: false);

    /// <summary>The failover tests that each inject one fault.</summary>
    public static readonly IReadOnlyList<CommandKind> Faults = [Resign, Pause, Cut, Kill];

    /// <summary>The selectable fault durations, in seconds.</summary>
    public static readonly IReadOnlyList<int> Seconds = [5, 10, 15, 30, 60, 120];

    /// <summary>The last segment of a job command's admin route, or null for a failover test.</summary>
    public string? JobCommand { get; private init; }

    public bool IsForRange => JobCommand is OperatorCommand.RetryRange or OperatorCommand.DismissRange;

    private static CommandKind ForJob(string command, string title) =>
        new($"{command}-job", title, HasDuration: false) { JobCommand = command };
}
