namespace AspireElection.AppHost;

/// <summary>Excludes loopback addresses from an HTTP proxy that is configured in the environment.</summary>
internal static class ProxyBypass
{
    private const string ThisMachine = "localhost,127.0.0.1,[::1]";

    private static readonly string[] s_proxies = ["http_proxy", "HTTP_PROXY", "https_proxy", "HTTPS_PROXY", "all_proxy", "ALL_PROXY"];

    /// <summary>Adds the loopback addresses to <c>NO_PROXY</c> for this process and its children.</summary>
    /// <remarks>
    /// Unlike other clients, .NET also sends loopback requests through the proxy. Health checks would fail, so
    /// resources would wait for their servers forever, and all telemetry would be lost.
    /// </remarks>
    public static void PassOn()
    {
        if (!Array.Exists(s_proxies, name => !string.IsNullOrEmpty(Environment.GetEnvironmentVariable(name)))) return;
        // Clients differ in which of the two spellings they read first, so both are set.
        var known = Environment.GetEnvironmentVariable("no_proxy") ?? Environment.GetEnvironmentVariable("NO_PROXY");
        var bypass = string.IsNullOrEmpty(known) ? ThisMachine : $"{known},{ThisMachine}";
        Environment.SetEnvironmentVariable("no_proxy", bypass);
        Environment.SetEnvironmentVariable("NO_PROXY", bypass);
    }
}
