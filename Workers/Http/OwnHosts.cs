using AspireElection.AspNetCore;
using AspireElection.Workers.Settings;

namespace AspireElection.Workers.Http;

/// <summary>
/// Protects against DNS rebinding, in which a malicious site points its own host name at this node to read responses
/// through a visitor's browser. Election details are served only if the Host header is a name of this node.
/// </summary>
internal static class OwnHosts
{
    private static readonly PathString[] s_guarded = ["/election", "/jobs"];

    public static void UseOwnHosts(this WebApplication app, WorkerSettings settings) => app.Use((http, next) =>
        s_guarded.All(path => !http.Request.Path.StartsWithSegments(path)) || IsOwn(http.Request.Host.Host, settings) ? next(http) : RefuseAsync(http.Response));

    /// <summary>
    /// Returns whether the host is allowed. Names without a dot, such as the container name <c>worker-1</c>, are always
    /// allowed because an attacker cannot register them.
    /// </summary>
    public static bool IsOwn(string host, WorkerSettings settings) => host.Length > 0 &&
        (!host.Contains('.', StringComparison.Ordinal) || HostList.AddressOf(host) is not null || host.EndsWith(".localhost", StringComparison.OrdinalIgnoreCase)
        || host.Equals(settings.Address?.Host, StringComparison.OrdinalIgnoreCase) || host.Equals(Environment.MachineName, StringComparison.OrdinalIgnoreCase)
        || settings.Hosts.Has(host));

    private static Task RefuseAsync(HttpResponse response)
    {
        response.StatusCode = StatusCodes.Status400BadRequest;
        return response.WriteAsync($"this host name is not allowed; add it to {SettingsTable.Hosts.Variable}\n");
    }
}
