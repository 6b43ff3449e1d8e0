using System.Security.Claims;
using AspireElection.Dashboard;
using AspireElection.Stores;
using AspireElection.Telemetry;

namespace AspireElection.AspNetCore.Admin;

/// <summary>Logs which user has given a command.</summary>
internal static class CommandAudit
{
    public static void Log(HttpContext http, Candidate candidate, string command, string? job = null) =>
        ControlLog.CommandAccepted(
            candidate.Context.Logger, candidate.Election, job is null ? command : $"{command} {job}", UserOf(http));

    public static string UserOf(HttpContext http)
    {
        var user = PageAuthorization.GetAuthorizedUser(http) ?? http.User;
        var name = user.Identity is { IsAuthenticated: true } identity
            ? identity.Name ?? (user.FindFirst(ClaimTypes.NameIdentifier) ?? user.FindFirst("sub"))?.Value
            : null;
        return name is null ? "a client without a user name" : $"'{UntrustedText.Line(name)}'";
    }
}
