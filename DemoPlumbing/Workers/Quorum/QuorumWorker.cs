using AspireElection.Hosting;
using AspireElection.Stores.Quorum;

namespace AspireElection.DemoPlumbing;

/// <summary>Makes a worker a quorum peer. It also serves the page, because only peers can read the store.</summary>
internal static class QuorumWorker
{
    public static void UseQuorumWithPage(this ElectionBuilder election, WebApplicationBuilder builder)
    {
        election.UseQuorum(new QuorumPeer(builder.Configuration).Configure);
        AdminLink.AddTo(builder, "NODE_HOSTS", "NODE_ADDRESS", "AspireElection:Address");
    }

    /// <param name="app">The application.</param>
    /// <param name="commands">The routes that require the admin token.</param>
    public static void MapQuorumWithPage(this WebApplication app, RouteGroupBuilder commands)
    {
        app.MapElectionQuorum();
        commands.MapPost("/eligible", MakeEligibleAsync);
        var signIn = app.Services.GetRequiredService<AdminLink>();
        signIn.Map(app, page: "page/");
        app.MapElectionDashboard("/page", signIn.CommandPolicy).RequireAuthorization(AdminLink.Readers);
    }

    /// <summary>Allows a peer to campaign and vote. Responds once a majority has persisted the change.</summary>
    private static async Task<IResult> MakeEligibleAsync(
        string name, string? id, Elections elections, QuorumStore quorum, CancellationToken cancellationToken)
    {
        if (elections.Find(name) is null)
            return Respond(StatusCodes.Status404NotFound, $"unknown election '{name}'");

        try
        {
            await quorum.MakeEligibleAsync(name, id ?? "", cancellationToken);
            return Respond(StatusCodes.Status202Accepted, $"{id} is eligible to campaign and vote");
        }
        catch (ArgumentException exception)
        {
            return Respond(StatusCodes.Status400BadRequest, $"id is '{id}': {exception.Message}");
        }
        catch (StoreUnavailableException exception)
        {
            return Respond(StatusCodes.Status503ServiceUnavailable, exception.Message);
        }
    }

    private static IResult Respond(int status, string message) =>
        Results.Text($"{message.ReplaceLineEndings(" ")}\n", statusCode: status);
}
