using System.Globalization;
using AspireElection.Dashboard;
using AspireElection.Hosting;
using Microsoft.AspNetCore.Mvc;

namespace AspireElection.AspNetCore.Admin;

/// <summary>The routes of <see cref="FailoverTestExtensions.MapFailoverTests"/>.</summary>
internal static class FailoverTestEndpoints
{
    /// <summary>The page's name for <c>resign</c>, a route that the admin API may have taken with its policy.</summary>
    public const string Handover = "handover";

    public static RouteGroupBuilder Map(IEndpointRouteBuilder app)
    {
        var election = app.MapGroup("/election/{name}")
            .WithOrder(1)
            .AllowAnonymous()
            .ExcludeFromDescription()
            .AddEndpointFilter(RequireEnabledAsync);
        var commands = election.MapGroup("").AddEndpointFilter(RequireTokenAsync);
        var services = app.ServiceProvider;
        if (ElectionName.AllOf(services).All(name => AdminAuthenticator.Find(services, name) is null))
            return commands;

        election.MapGet("/number", (HttpContext http) => Results.Text(FindAuthenticator(http)!.IssueNonce()));
        election.MapGet("/leader", GetTerm);
        commands.MapOperatorCommands();
        commands.MapPost($"/{Handover}", (HttpContext http) => AdminEndpoints.Resign(http, CandidateOf(http)));
        commands.MapPost("/pause", (HttpContext http, [FromQuery(Name = "for")] string? duration) =>
            AdminCommands.Pause(CandidateOf(http), duration, http.RequestServices));
        commands.MapPost("/cut", (HttpContext http, [FromQuery(Name = "for")] string? duration) =>
            AdminCommands.Cut(CandidateOf(http), duration, http.RequestServices));
        commands.MapPost("/kill", AdminCommands.Kill);
        return commands;
    }

    /// <summary>Responds with the term in which this node leads, or with 503.</summary>
    private static IResult GetTerm(HttpContext http)
    {
        PageEndpoints.DropTrace(http);
        return CandidateOf(http).Leadership is { } leadership
            ? Results.Text(leadership.Token.ToString(CultureInfo.InvariantCulture))
            : AdminCommands.Respond(StatusCodes.Status503ServiceUnavailable, "not the leader");
    }

    private static ValueTask<object?> RequireEnabledAsync(
        EndpointFilterInvocationContext context, EndpointFilterDelegate next)
    {
        var http = context.HttpContext;
        http.Response.Headers.CacheControl = "no-store";
        return FindAuthenticator(http) is null ? new(AdminCommands.UnknownElection(NameOf(http))) : next(context);
    }

    private static ValueTask<object?> RequireTokenAsync(
        EndpointFilterInvocationContext context, EndpointFilterDelegate next)
    {
        var http = context.HttpContext;
        var authenticator = FindAuthenticator(http)!;
        if (authenticator.HasBearerToken(http.Request))
            CommandAudit.SetClient(http, "a client with the admin token");
        else if (authenticator.HasSignature(http.Request, CandidateOf(http).Id))
            CommandAudit.SetClient(http, "an admin of the election page");
        else
            return new(AdminCommands.Unauthorized);

        return next(context);
    }

    private static AdminAuthenticator? FindAuthenticator(HttpContext http) =>
        AdminAuthenticator.Find(http.RequestServices, NameOf(http));

    private static Candidate CandidateOf(HttpContext http) => http.RequestServices.GetElection(NameOf(http));

    private static string NameOf(HttpContext http) => $"{http.GetRouteValue("name")}";
}
