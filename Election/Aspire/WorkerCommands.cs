using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AspireElection.Resources;

/// <summary>Adds the Aspire dashboard commands that move leadership away from a replica.</summary>
internal static class WorkerCommands
{
    public const string Resign = "resign";
    public const string Pause = "pause-renewals";

    public static IResourceBuilder<ProjectResource> WithDrillCommands(
        this IResourceBuilder<ProjectResource> worker, string? election, string token)
    {
        var pause = PausedRenewals.FromLeaseDuration(worker.ApplicationBuilder.Configuration["LEASE_DURATION"]);
        return worker
            .WithCommand(Resign, "Resign", c => RunAsync(worker.Resource, election, token, "resign", c),
                CreateOptions(
                    "Drains the leader's jobs and hands leadership over to another replica",
                    "ArrowExit",
                    hasButton: true))
            .WithCommand(
                Pause,
                "Pause renewals",
                c => RunAsync(worker.Resource, election, token, pause.Command, c),
                CreateOptions(pause.Description, "Pause"));
    }

    private static CommandOptions CreateOptions(string description, string icon, bool hasButton = false) => new()
    {
        Description = description,
        IconName = icon,
        // The Aspire dashboard shows two buttons per row, and one of them is Stop.
        IsHighlighted = hasButton,
        UpdateState =
            context => context.ResourceSnapshot is { State.Text: var state, HealthStatus: HealthStatus.Healthy } replica
                && state == KnownResourceStates.Running && WorkerRoles.GetRole(replica) == WorkerRoles.Leader
                ? ResourceCommandState.Enabled
                : ResourceCommandState.Disabled,
    };

    /// <summary>
    /// Sends a command to one specific replica. Aspire's built-in HTTP commands go through the shared endpoint, which
    /// can route to any replica.
    /// </summary>
    private static async Task<ExecuteCommandResult> RunAsync(
        ProjectResource workers, string? name, string token, string drill, ExecuteCommandContext context)
    {
        if (await ReportedElection.QueryAsync(workers, name, token, context.CancellationToken) is not { } election)
            return Failed("no replica responded");
        if (election.FindReplica(context.ResourceName) is not { } replica)
            return Failed($"{context.ResourceName} has not joined election '{election.Election}' yet");
        return await election.SendCommandAsync(replica, drill, token, context.CancellationToken) is { } error
            ? Failed(error)
            : CommandResults.Success();
    }

    private static ExecuteCommandResult Failed(string message) => new() { Success = false, Message = message };
}
