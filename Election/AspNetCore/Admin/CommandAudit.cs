using System.Security.Claims;
using AspireElection.Dashboard;
using AspireElection.Stores;
using AspireElection.Telemetry;

namespace AspireElection.AspNetCore.Admin;

/// <summary>Logs which user has given a command.</summary>
internal static class CommandAudit
{
    private static readonly object ClientKey = new();

    /// <summary>Describes the sender of a request that has a credential, but no user.</summary>
    public static void SetClient(HttpContext http, string description) => http.Items[ClientKey] = description;

    public static void Log(HttpContext http, Candidate candidate, string command, string? job = null) =>
        ControlLog.CommandAccepted(
            candidate.Context.Logger, candidate.Election, job is null ? command : $"{command} {job}", UserOf(http));

    public static string UserOf(HttpContext http)
    {
        var user = PageAuthorization.GetAuthorizedUser(http) ?? http.User;
        var name = user.Identity is { IsAuthenticated: true } identity
            ? identity.Name ?? (user.FindFirst(ClaimTypes.NameIdentifier) ?? user.FindFirst("sub"))?.Value
            : null;
        if (name is not null)
            return $"'{UntrustedText.Line(name)}'";

        return http.Items[ClientKey] as string ?? "a client without a user name";
    }
}
