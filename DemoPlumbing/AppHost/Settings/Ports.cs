using AspireElection.AppHost.Servers;

namespace AspireElection.AppHost;

/// <summary>
/// Chooses a resource's port: its fixed port if available, and otherwise a free port, which is printed to the console.
/// </summary>
internal static class Ports
{
    private static readonly string[] s_dashboardAddresses =
    [
        "ASPNETCORE_URLS", "ASPIRE_DASHBOARD_OTLP_ENDPOINT_URL", "ASPIRE_RESOURCE_SERVICE_ENDPOINT_URL",
    ];

    /// <summary>Returns the port for a resource. Tests run in parallel, so they always get a free port.</summary>
    public static int FixedOrFreePort(this IDistributedApplicationBuilder builder, string resource, int preferred)
    {
        if (UsesRandomPorts(builder)) return LoopbackPort.Free();
        var port = PortClaim.TryReserve(preferred, ServerCache.Folder)
            ? LoopbackPort.PreferredOrFree(preferred)
            : LoopbackPort.Free();
        if (port != preferred) Console.WriteLine($"Port {preferred} for {resource} is in use; using {port} instead");
        return port;
    }

    /// <summary>
    /// Gives the Aspire dashboard usable addresses. Aspire reads them from the launch profile, and exits if one is
    /// missing or its port is in use.
    /// </summary>
    public static void UseFreeDashboardPorts(this IDistributedApplicationBuilder builder)
    {
        if (UsesRandomPorts(builder)) return;
        builder.Configuration["ASPIRE_ALLOW_UNSECURED_TRANSPORT"] ??= "true";
        foreach (var name in s_dashboardAddresses)
        {
            if (Uri.TryCreate(builder.Configuration[name], UriKind.Absolute, out var configured))
            {
                var port = builder.FixedOrFreePort("aspire", configured.Port);
                if (port == configured.Port) continue;
                builder.Configuration[name] = $"{configured.Scheme}://{configured.Host}:{port}";
            }
            else
            {
                builder.Configuration[name] = $"http://localhost:{LoopbackPort.Free()}";
            }
        }
    }

    /// <summary>Returns whether the Aspire dashboard runs. It does not under Aspire's testing builder.</summary>
    public static bool HasAspireDashboard(this IDistributedApplicationBuilder builder) => !UsesRandomPorts(builder);

    private static bool UsesRandomPorts(IDistributedApplicationBuilder builder) =>
        string.Equals(builder.Configuration["DcpPublisher:RandomizePorts"], "true", StringComparison.OrdinalIgnoreCase);
}
