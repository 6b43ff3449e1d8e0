using System.Diagnostics;
using AspireElection.AspNetCore.Admin;
using AspireElection.Hosting;
using AspireElection.Stores.Quorum;
using AspireElection.Workers.Settings;
using Microsoft.AspNetCore.Connections.Features;

namespace AspireElection.Workers.FailoverTests;

/// <summary>
/// Maps the library's admin endpoints if an admin token is configured, and adds the commands that only the demo has:
/// killing the process, and making a quorum peer eligible.
/// </summary>
internal static class FailoverTestEndpoints
{
    private static readonly TimeSpan MaxKillDelay = TimeSpan.FromSeconds(1);

    public static void MapFailoverTests(this WebApplication app, WorkerSettings settings)
    {
        if (settings.AdminToken is not { } token)
            return;
        var commands = app.MapAdminEndpoints(token);
        commands.MapPost("/kill", (HttpContext http) => AdminEndpoints.WithCandidate(http, _ => Kill(http)));
        commands.MapPost("/eligible", MakeEligibleAsync);

        // A quorum peer is part of the store, so a failover test that cuts the node off from the store must also block
        // its traffic with the other peers.
        if (app.Services.GetService<QuorumStore>() is { } peer)
        {
            var faults = app.Services.GetRequiredKeyedService<InjectedFaults>(settings.LockName);
            peer.IsIsolated = () => faults.IsCut;
        }
    }

    private static IResult Kill(HttpContext http)
    {
        // A response completes before it has been sent, so wait for the connection to close before killing the process.
        http.Response.Headers.Connection = "close";
        var closed = http.Features.Get<IConnectionLifetimeFeature>()?.ConnectionClosed ?? default;
        http.Response.OnCompleted(() =>
        {
            _ = Task.Delay(MaxKillDelay, closed)
                .ContinueWith(static _ => Process.GetCurrentProcess().Kill(), TaskScheduler.Default);
            return Task.CompletedTask;
        });
        return AdminCommands.Accepted("killing this process");
    }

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
