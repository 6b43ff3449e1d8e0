namespace AspireElection.Dashboard.Commands;

/// <summary>Formats a failover test and its result for display.</summary>
internal static class CommandText
{
    /// <summary>Names the section that has the forms.</summary>
    public static string Heading(PageSettings settings) => settings.HasFailoverTests ? "Failover tests" : "Commands";

    public static string Title(CommandRun run) =>
        run.Duration is { } length ? $"{run.Kind.Title}, {length.TotalSeconds:0} s" : run.Kind.Title;

    /// <summary>Names what the list of results contains.</summary>
    public static string Caption(PageSettings settings) =>
        settings.HasFailoverTests ? "Failover test results" : "Resignations that reached this replica";

    public static string Result(CommandRun run) => run switch
    {
        { State: CommandState.Asked } => "sending the request…",
        { State: CommandState.Watched, TargetsLeader: false } => "accepted; the target is not the leader…",
        { State: CommandState.Watched, IsTooShort: true } =>
            "accepted; no leader change is expected, because the fault is shorter than the lease duration…",
        { State: CommandState.Watched, IsShorterThanLease: true } =>
            "accepted; the leader may keep its lease, because the fault is shorter than the lease duration…",
        { State: CommandState.Watched } => "accepted; waiting for the next leader…",
        { NextLeader: { } next } when next.NodeId == run.PreviousLeader => $"{next.NodeId} became leader again",
        { NextLeader: { } next } => $"{next.NodeId} became leader",
        _ => run.Note ?? "",
    };
}
