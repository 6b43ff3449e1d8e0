using AspireElection.Hosting;

namespace AspireElection.Resources;

/// <summary>Adds the Aspire dashboard commands that move leadership away from a replica.</summary>
internal static class WorkerCommands
{
    /// <summary>Adds the commands of all the project's elections. Existing ones are replaced.</summary>
    [AspireExportIgnore(Reason = "It is a part of WithElection.")]
    public static void AddCommands<T>(this IResourceBuilder<T> project, ProjectElections elections)
        where T : IResource
    {
        foreach (var election in elections.All)
        {
            Add(election, AppHostProtocol.Resign, "Resign", new()
            {
                Description = "Drains the leader's jobs and hands leadership over to another replica",
                IconName = "ArrowExit",
                // The Aspire dashboard shows two buttons per row, and one of them is Stop.
                IsHighlighted = election.IsFirst,
            });
            Add(election, AppHostProtocol.PauseRenewals, "Pause renewals", new()
            {
                Description = "Pauses the leader's renewals. Another replica takes over when the lease expires",
                IconName = "Pause",
            });
        }

        void Add(DisplayedElection election, string command, string label, CommandOptions options)
        {
            options.UpdateState = context => IsRunningLeader(context.ResourceSnapshot, election)
                ? ResourceCommandState.Enabled
                : ResourceCommandState.Disabled;
            project.WithCommand(
                election.CommandName(command),
                election.Label(label),
                c => RunAsync(elections.Listener, c.ResourceName, command, election.Name, c.CancellationToken),
                options);
        }
    }

    public static async Task<ExecuteCommandResult> RunAsync(
        ReplicaListener listener, string replica, string command, string election, CancellationToken cancellationToken)
    {
        if (listener.Find(replica) is not { } connection)
            return new() { Success = false, Message = $"{replica} is not connected to the AppHost" };
        return ToResult(replica, await connection.RequestAsync([command, election], cancellationToken));
    }

    /// <summary>The dashboard renders the message as Markdown, in which brackets make links, images and HTML.</summary>
    public static ExecuteCommandResult ToResult(string replica, string[]? response) => new()
    {
        Success = response is [AppHostProtocol.Ok, ..],
        Message = response is [_, var message, ..]
            ? $"{replica} {message}".Replace('[', '(').Replace(']', ')').Replace('<', '‹').Replace('>', '›')
            : $"{replica} did not respond; it may still run the command",
    };

    private static bool IsRunningLeader(CustomResourceSnapshot replica, DisplayedElection election) =>
        replica.State?.Text == KnownResourceStates.Running
        && replica.Properties.Any(p => p.Name == election.RoleProperty && p.Value is AppHostProtocol.LeaderRole);
}
