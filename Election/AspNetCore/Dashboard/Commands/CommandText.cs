namespace AspireElection.Dashboard.Commands;

/// <summary>Formats a command and its result for display.</summary>
internal static class CommandText
{
    /// <summary>Names the section that has the forms.</summary>
    public static string Heading(PageSettings settings) => settings.IsEmbedded ? "Commands" : "Failover tests";

    public static string Title(CommandRun run) => run switch
    {
        { Duration: { } length } => $"{run.Kind.Title}, {length.TotalSeconds:0} s",
        { Job: { } job } => $"{run.Kind.Title}: {job}{run.Scope}",
        _ => run.Kind.Title,
    };

    /// <summary>Names what a list of results contains.</summary>
    public static string Caption(IReadOnlyList<CommandRun> runs, PageSettings settings)
    {
        if (settings.IsEmbedded)
            return "Resignations that reached this replica";

        var commands = runs.Count(run => run.Kind.JobCommand is not null);
        if (commands == 0)
            return "Failover test results";

        return commands == runs.Count ? "Job command results" : "Failover test and job command results";
    }

    public static string Result(CommandRun run) => run switch
    {
        { State: CommandState.Asked } => "sending the request…",
        { State: CommandState.Watched, TargetsLeader: false } => "accepted; the target is not the leader…",
        { State: CommandState.Watched } => "accepted; waiting for the next leader…",
        { NextLeader: { } next } when next.NodeId == run.PreviousLeader => $"{next.NodeId} became leader again",
        { NextLeader: { } next } => $"{next.NodeId} became leader",
        _ => run.Note ?? "",
    };
}
