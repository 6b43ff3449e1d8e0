using AspireElection.AspNetCore.Admin;
using AspireElection.Hosting;
using AspireElection.Stores.Quorum;

namespace AspireElection.Workers.FailoverTests;

/// <summary>Adds the command that only the demo has: making a quorum peer eligible.</summary>
internal static class EligibleEndpoint
{
    public static void MapEligible(this RouteGroupBuilder commands) => commands.MapPost("/eligible", MakeEligibleAsync);

    /// <summary>Allows a peer to campaign and vote. Responds once a majority has persisted the change.</summary>
    private static async Task<IResult> MakeEligibleAsync(
        string name, string? id, Elections elections, IServiceProvider services, CancellationToken cancellationToken)
    {
        if (elections.Find(name) is null)
            return AdminCommands.UnknownElection(name);
        if (services.GetService<QuorumStore>() is not { } quorum)
            return AdminCommands.Respond(StatusCodes.Status409Conflict, "this command requires --store quorum");
        try
        {
            await quorum.MakeEligibleAsync(name, id ?? string.Empty, cancellationToken);
            return AdminCommands.Accepted($"{id} is eligible to campaign and vote");
        }
        catch (ArgumentException exception)
        {
            return AdminCommands.Respond(
                StatusCodes.Status400BadRequest, $"id is '{id}': {exception.Message.ReplaceLineEndings(" ")}");
        }
        catch (StoreUnavailableException exception)
        {
            return AdminCommands.Respond(StatusCodes.Status503ServiceUnavailable, exception.Message);
        }
    }
}
