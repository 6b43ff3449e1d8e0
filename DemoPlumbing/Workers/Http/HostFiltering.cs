using AspireElection.AspNetCore;
using AspireElection.Workers.Settings;

namespace AspireElection.Workers.Http;

/// <summary>
/// Protects against DNS rebinding, in which a malicious site points its own host name at this node to read responses
/// through a visitor's browser. Election details are served only if the Host header is a name of this node.
/// </summary>
internal static class HostFiltering
{
    private static readonly PathString[] s_protectedPaths = ["/election", "/jobs"];

    public static void UseElectionHostFiltering(this WebApplication app, WorkerSettings settings) =>
        app.Use((http, next) =>
            s_protectedPaths.All(path => !http.Request.Path.StartsWithSegments(path)) ||
                IsAllowed(http.Request.Host.Host, settings)
                ? next(http)
                : RejectAsync(http.Response));

    /// <summary>
    /// Returns whether the host is allowed. Names without a dot, such as the container name <c>worker-1</c>, are always
    /// allowed because an attacker cannot register them.
    /// </summary>
    public static bool IsAllowed(string host, WorkerSettings settings) => host.Length > 0 &&
        (!host.Contains('.', StringComparison.Ordinal) || HostList.ParseAddress(host) is not null
            || host.EndsWith(".localhost", StringComparison.OrdinalIgnoreCase)
        || host.Equals(settings.Address?.Host, StringComparison.OrdinalIgnoreCase)
        || host.Equals(Environment.MachineName, StringComparison.OrdinalIgnoreCase)
        || settings.Hosts.Contains(host));

    private static Task RejectAsync(HttpResponse response)
    {
        response.StatusCode = StatusCodes.Status400BadRequest;
        return response.WriteAsync($"this host name is not allowed; add it to {SettingsTable.Hosts.Variable}\n");
    }
}
